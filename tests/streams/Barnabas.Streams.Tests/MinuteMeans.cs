namespace Barnabas.Streams.Tests;

internal sealed record Reading(string Sensor, DateTimeOffset Time, double Value);

internal sealed record Total(double Sum, long Count);

internal sealed record MinuteMean(DateTimeOffset Minute, double Mean);

internal static class MinuteMeans
{
    public static Topology Build()
    {
        var builder = new StreamsBuilder();
        builder
            .Stream<string?, Reading>("readings", new() { TimestampExtractor = (_, reading, _) => reading.Time.ToUnixTimeMilliseconds() })
            .GroupBy((_, reading) => reading.Sensor)
            .WindowedBy(TimeWindows.OfSizeAndGrace(TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(10)))
            .EmitStrategy(EmitStrategy.OnWindowClose)
            .Aggregate(() => new Total(0, 0), (_, reading, total) => new Total(total.Sum + reading.Value, total.Count + 1), new() { Name = "totals" })
            .ToStream()
            .Map((row, total) => (row.Key, new MinuteMean(DateTimeOffset.FromUnixTimeMilliseconds(row.Window.Start), total.Sum / total.Count)))
            .To("means");
        return builder.Build();
    }
}
