# Lets minitest and RSpec print each start and result at once, as TAP, and run the tests that Squall lists.
#
# Every Ruby process loads this file. It requires nothing, because Bundler must choose the version of each gem.
module SquallPlugin
  class << self
    # Yields whether this is the outermost runner. Rake and Bundler only start one, so they leave SQUALL_TAP alone.
    def running
      return yield(false) if @is_running

      begin
        @is_running = true
        LOADS.disable
        @stream ||= STDERR.dup.tap { |stream| stream.sync = true }
        @root ||= File.join(Dir.pwd, "")
        ENV["SQUALL_TAP"] = "1"
        yield(true)
      ensure
        @is_running = false
      end
    end

    def file(variable)
      ENV[variable] unless ENV[variable].to_s.empty?
    end

    def select(tests)
      wanted, skipped = file("SQUALL_TESTS"), file("SQUALL_SKIPPED")
      return tests unless wanted || skipped

      names = tests.map { |test| collapse(yield(test)) }
      order = wanted ? listed(wanted, names) : tests.each_index.to_a
      order -= listed(skipped, names) if skipped
      order.map { |index| tests[index] }
    end

    def start(name)
      say("# started #{collapse(name)}")
      # Runs resume from one snapshot, so they would all draw the same values.
      Random.srand unless @is_seeded
    end

    def pass(name, is_skipped)
      say("ok #{point(name)}#{" # SKIP" if is_skipped}")
    end

    def fail_with(name, error, message)
      place = own_line(error)
      text = collapse([place, collapse(message)].compact.join(": "))[0, 300]
      json = text.gsub(/["\\\x00-\x1f]/) { |char| char < " " ? format("\\u%04x", char.ord) : "\\#{char}" }
      lines = ["---", "message: \"#{json}\"", "raised: #{error.class} at #{place || "a library"}", "..."]
      say(["not ok #{point(name)}", *lines].join("\n  "))
    end

    def note_seed(seed, location)
      @is_seeded = true unless seed.empty? || location&.path =~ %r{/minitest(/test)?\.rb\z}
    end

    private

    # Returns the index of each name that the file selects, in the file's order.
    def listed(path, names)
      by_name = names.each_index.group_by { |index| names[index] }
      by_words = names.each_index.group_by { |index| words(names[index]) }
      by_words.delete([])
      lines = File.readlines(path, encoding: "UTF-8").map { |line| collapse(line) }.uniq
      lines.flat_map { |line| by_name[line] || by_words.delete(words(line)) || [] }.uniq
    end

    def words(name)
      name.scan(/[[:alnum:]_]+/) - ["py"]
    end

    def collapse(text)
      text.to_s.dup.force_encoding("UTF-8").scrub.gsub(/[[:space:]]+/, " ").strip
    end

    def point(name)
      @count = (@count || 0) + 1
      "#{@count} - #{collapse(name).gsub("#") { "\\#" }}"
    end

    def say(text)
      @stream.write("\n#{text}\n")
    end

    def own_line(error)
      libraries = ["<", __FILE__, *(RbConfig::CONFIG.values_at("rubylibdir", "vendordir").compact if defined?(RbConfig))]
      places = Array(error.backtrace).map { |line| collapse(line)[/\A.+?:\d+/] }.compact
      place = places.find { |line| !line.start_with?(*libraries) && line !~ %r{/gems/|/lib/minitest[./]} }
      place&.delete_prefix(collapse(@root))
    end
  end

  module Seed
    def srand(*seed)
      SquallPlugin.note_seed(seed, caller_locations(1, 1)&.first)
      super
    end
  end

  # Without a receiver, `srand` is a private method of each object.
  module PrivateSeed
    private def srand(*seed)
      SquallPlugin.note_seed(seed, caller_locations(1, 1)&.first)
      super
    end
  end

  module MinitestReporter
    def prerecord(suite, method)
      super.tap { SquallPlugin.start("#{suite.name}##{method}") }
    end

    def record(result)
      name = "#{result.respond_to?(:klass) ? result.klass : result.class.name}##{result.name}"
      failure = result.failures.find { |it| !it.is_a?(::Minitest::Skip) }
      if failure.is_a?(::Minitest::UnexpectedError)
        SquallPlugin.fail_with(name, failure.error, "#{failure.error.class}: #{failure.error.message}")
      elsif failure
        SquallPlugin.fail_with(name, failure, failure.message)
      else
        SquallPlugin.pass(name, result.skipped?)
      end
      super
    end
  end

  module MinitestSuite
    attr_writer :squall_methods

    def runnable_methods
      (@squall_methods ||= nil) || super
    end
  end

  # Threads would not keep the order of the list.
  module SerialExecutor
    def self.<<((suite, method, reporter))
      reporter.prerecord(suite, method)
      reporter.record(suite.new(method).run)
    end
  end

  class << self
    def run_minitest(reporter, options, run_suite, &run_all)
      running do |is_outermost|
        next run_all.call unless is_outermost

        reporter.extend(MinitestReporter)
        suites = ::Minitest::Runnable.runnables.dup
        # The shuffle must come before the first new seed, or `--seed` would not fix the order.
        tests = suites.flat_map { |suite| suite.runnable_methods.map { |method| [suite, method] } }
        tests = select(tests) { |suite, method| "#{suite.name}##{method}" }
        suites.each { |suite| suite.singleton_class.prepend(MinitestSuite) }
        begin
          next run_in_order(tests) { |suite| suite.send(run_suite, reporter, options) } if file("SQUALL_TESTS")

          by_suite = tests.group_by(&:first)
          suites.each { |suite| suite.squall_methods = by_suite.fetch(suite, []).map(&:last) }
          # Minitest shuffles the classes next, and must draw what it draws without us.
          SRAND.call(options[:seed]) if options[:seed] && !@is_seeded
          run_all.call
        ensure
          suites.each { |suite| suite.squall_methods = nil }
        end
      end
    end

    private def run_in_order(tests)
      executor, ::Minitest.parallel_executor = ::Minitest.parallel_executor, SerialExecutor
      tests.chunk(&:first).map do |suite, neighbors|
        suite.squall_methods = neighbors.map(&:last)
        yield suite
      end
    ensure
      ::Minitest.parallel_executor = executor
    end
  end

  module Minitest5
    def __run(reporter, options)
      SquallPlugin.run_minitest(reporter, options, :run) { super(reporter, options) }
    end
  end

  module Minitest6
    def run_all_suites(reporter, options)
      SquallPlugin.run_minitest(reporter, options, :run_suite) { super(reporter, options) }
    end
  end

  class RSpecListener
    EVENTS = %i[example_started example_passed example_pending example_failed].freeze

    # An example without a description gets one only while it runs.
    def self.name_of(example)
      is_named = !example.metadata[:description].to_s.empty?
      is_named ? example.full_description : "#{example.full_description} example at #{example.location}"
    end

    def example_started(event)
      @name = RSpecListener.name_of(event.example)
      SquallPlugin.start(@name)
    end

    def example_passed(_)
      SquallPlugin.pass(@name, false)
    end

    def example_pending(_)
      SquallPlugin.pass(@name, true)
    end

    def example_failed(event)
      error = event.example.execution_result.exception
      error = error.all_exceptions.first if error.respond_to?(:all_exceptions)
      is_expectation = error.class.name.to_s.start_with?("RSpec::")
      SquallPlugin.fail_with(@name, error, is_expectation ? error.message : "#{error.class}: #{error.message}")
    end
  end

  # RSpec runs a group as a whole, and its examples before its subgroups. A group has the rank of its first example.
  class RSpecOrder
    def initialize(examples)
      @ranks = {}.compare_by_identity
      examples.each_with_index do |example, rank|
        [example, *example.example_group.parent_groups].each { |item| @ranks[item] ||= rank }
      end
    end

    def order(items)
      items.select { |item| @ranks.key?(item) }.sort_by { |item| @ranks[item] }
    end
  end

  module RSpecRunner
    def run_specs(groups)
      SquallPlugin.running do |is_outermost|
        next super(groups) unless is_outermost

        @configuration.backtrace_exclusion_patterns << Regexp.new(Regexp.escape(__FILE__))
        @configuration.reporter.register_listener(RSpecListener.new, *RSpecListener::EVENTS)
        super(SquallPlugin.select_examples(groups))
      end
    end
  end

  def self.select_examples(groups)
    return groups unless file("SQUALL_TESTS") || file("SQUALL_SKIPPED")

    all = groups.flat_map(&:descendants)
    chosen = select(all.flat_map(&:filtered_examples)) { |example| RSpecListener.name_of(example) }
    by_group = chosen.group_by(&:example_group)
    all.each do |group|
      ::RSpec.world.filtered_examples[group] = by_group.fetch(group, [])
      group.instance_variable_set(:@descendant_filtered_examples, nil)
    end
    return groups unless file("SQUALL_TESTS")

    order = RSpecOrder.new(chosen)
    all.each { |group| group.define_singleton_method(:ordering_strategy) { order } }
    order.order(groups)
  end

  SRAND = Random.method(:srand)
  # A class may have its own method `name`.
  NAME = Module.instance_method(:name)

  # Minitest may load no plugins, so wait for the end of each runner's definition.
  LOADS = TracePoint.new(:end) do |point|
    defined = point.self
    case NAME.bind(defined).call
    when "Minitest"
      defined.singleton_class.prepend(Minitest5) if defined.respond_to?(:__run)
      defined.singleton_class.prepend(Minitest6) if defined.respond_to?(:run_all_suites)
    when "RSpec::Core::Runner"
      defined.prepend(RSpecRunner)
    end
  end

  # A nested runner must not print a second result.
  unless ENV.key?("SQUALL_TAP")
    [Kernel, Random].each { |owner| owner.singleton_class.prepend(Seed) }
    Object.include(PrivateSeed)
    LOADS.enable
  end
end
