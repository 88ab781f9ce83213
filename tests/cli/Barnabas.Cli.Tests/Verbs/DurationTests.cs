using Barnabas.Client.Consumer;
using Barnabas.Configuration;

namespace Barnabas.Cli.Tests.Verbs;

/// <summary>Checks the durations of <c>--by-duration</c> and <c>by_duration:</c> against the rules of Java's <c>Duration.parse</c>.</summary>
public sealed class DurationTests
{
    [Theory]
    [InlineData("pt1h", 3600.0)]
    [InlineData("P1DT2H3M4.5S", 93784.5)]
    [InlineData("+PT+1,5S", 1.5)]
    [InlineData("PT1H-30M", 1800.0)]
    [InlineData("-PT-6H+3M", 21420.0)]
    [InlineData("-PT1S", -1.0)]
    [InlineData("P1M", null)]
    [InlineData("P1Y", null)]
    [InlineData("P1W", null)]
    [InlineData("PT", null)]
    [InlineData("1d", null)]
    [InlineData("P99999999999D", null)]
    public void Durations_have_the_meaning_that_Kafka_gives_them(string text, double? seconds) => Assert.Equal(seconds, IsoDuration.Parse(text)?.TotalSeconds);

    [Fact]
    public void A_reset_strategy_may_be_in_lower_case() => Assert.Equal(TimeSpan.FromHours(1), OffsetReset.Parse("by_duration:pt1h").Duration);
}
