require "minitest/autorun"

class Shop < Minitest::Test
  def test_passes; end

  def test_hurries
    start = Process.clock_gettime(Process::CLOCK_MONOTONIC)
    2000.times { File.stat(".") }
    flunk "too slow" if Process.clock_gettime(Process::CLOCK_MONOTONIC) - start > 0.05
  end

  def test_passes_too; end
end
