RSpec.describe "shop" do
  it("passes") {}

  it "hurries" do
    start = Process.clock_gettime(Process::CLOCK_MONOTONIC)
    200.times { File.stat(".") }
    expect(Process.clock_gettime(Process::CLOCK_MONOTONIC) - start).to be <= 0.05, "too slow"
  end

  it("passes_too") {}
end
