using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>The window example of docs/streams.md, which is <see cref="MinuteMeans"/>.</summary>
public sealed class GuideTests
{
    [Fact]
    public void The_guide_shows_the_compiled_example()
    {
        var example = File.ReadAllText(Path.Combine(Distribution.Checkout, "tests", "streams", "Barnabas.Streams.Tests", "MinuteMeans.cs"));
        var guide = File.ReadAllText(Path.Combine(Distribution.Checkout, "docs", "streams.md"));
        Assert.Contains(example.Split("\n\n", 2)[1], guide, StringComparison.Ordinal);
    }

    [Fact]
    public void The_example_emits_one_mean_per_sensor_and_minute_after_the_grace_period()
    {
        using var driver = new TopologyTestDriver(MinuteMeans.Build());
        var (readings, means) = (driver.CreateInputTopic<string?, string>("readings"), driver.CreateOutputTopic<string, string>("means"));
        Send("press-7", "08:00:05", 95);
        Send("oven-1", "08:00:30", 200);
        Send("oven-1", "08:01:09", 300);
        Send("press-7", "08:00:59", 96);
        Assert.Equal(0, means.QueueSize);

        Send("oven-1", "08:01:10", 300);
        Send("press-7", "08:00:59", 1_000);
        Assert.Equal(("oven-1", """{"minute":"2027-01-10T08:00:00+00:00","mean":200}"""), means.ReadKeyValue());
        Assert.Equal(("press-7", """{"minute":"2027-01-10T08:00:00+00:00","mean":95.5}"""), means.ReadKeyValue());
        Assert.Equal(0, means.QueueSize);

        void Send(string sensor, string time, int value) =>
            readings.PipeInput(null, $$"""{"sensor":"{{sensor}}","time":"2027-01-10T{{time}}Z","value":{{value}}}""");
    }
}
