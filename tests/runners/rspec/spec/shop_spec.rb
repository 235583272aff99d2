RSpec.describe "shop" do
  it("passes") {}

  it "hurries" do
    start = Process.clock_gettime(Process::CLOCK_MONOTONIC)
    2000.times { File.stat(".") }
    expect(Process.clock_gettime(Process::CLOCK_MONOTONIC) - start).to be <= 0.05, "too slow"
  end

  it("passes_too") {}
end
