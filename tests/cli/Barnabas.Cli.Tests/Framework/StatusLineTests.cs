using Barnabas.Cli.Framework;
using Barnabas.Server;
using Barnabas.Storage;

namespace Barnabas.Cli.Tests.Framework;

public sealed class StatusLineTests
{
    private readonly Clock _clock = new();
    private readonly StringWriter _output = new();

    [Fact]
    public void Progress_is_updated_in_place_and_cleared_on_completion()
    {
        var line = Line(isTerminal: true);
        line.Show(() => "soon done");
        _clock.Now += TimeSpan.FromSeconds(2);
        line.Show(() => "1 of 3");
        line.Show(() => "too soon for another");
        _clock.Now += TimeSpan.FromSeconds(1);
        ((IProgress<LogsLoaded>)line).Report(new LogsLoaded(2000, 3000));
        line.Clear();
        line.Clear();
        Assert.Equal("1 of 3\e[K\rLoading logs: 2,000 of 3,000\e[K\r\e[K", _output.ToString());
    }

    [Fact]
    public void Progress_is_hidden_if_the_output_is_not_a_terminal()
    {
        var line = Line(isTerminal: false);
        _clock.Now += TimeSpan.FromSeconds(2);
        line.Show(() => "1 of 3");
        line.Clear();
        Assert.Equal("", _output.ToString());
    }

    private StatusLine Line(bool isTerminal) =>
        new(
            new VerbContext
            {
                Input = Stream.Null,
                Out = _output,
                OutputStream = Stream.Null,
                Error = _output,
                Home = "",
                LogDirectory = "",
                IsTerminal = isTerminal,
                Stop = CancellationToken.None,
                Time = _clock,
            }
        );

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
