using Barnabas.Connect.Stores;
using Barnabas.Testing;

namespace Barnabas.Connect.Tests;

public sealed class WriteProgressTests
{
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly WriteProgress _progress;

    public WriteProgressTests() => _progress = new(_time);

    [Theory]
    [InlineData("denied")]
    [InlineData(null)]
    public void A_failed_write_that_is_not_retried_is_not_reported(string? error)
    {
        Fail(error);
        for (var second = 0; second < 120; second++)
        {
            Assert.Null(_progress.Problem);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public void Write_failures_lasting_30_seconds_are_reported_until_a_write_succeeds()
    {
        Fail("denied");
        _time.Advance(TimeSpan.FromSeconds(31));
        Fail("denied again");
        Assert.Equal("denied again", _progress.Problem);

        _progress.OnStarted();
        _progress.OnAcknowledged();
        Assert.Null(_progress.Problem);
    }

    [Fact]
    public void An_unacknowledged_write_is_reported_after_30_seconds()
    {
        _progress.OnStarted();
        _time.Advance(TimeSpan.FromSeconds(29));
        Assert.Null(_progress.Problem);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Contains("min.insync.replicas", _progress.Problem, StringComparison.Ordinal);
    }

    private void Fail(string? error)
    {
        _progress.OnStarted();
        _progress.OnFailed(error);
    }
}
