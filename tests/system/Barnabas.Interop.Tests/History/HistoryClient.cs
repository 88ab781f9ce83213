namespace Barnabas.Interop.Tests.History;

/// <summary>One client library's part of a <see cref="ClientHistory"/>.</summary>
internal abstract class HistoryClient : IAsyncDisposable
{
    /// <summary>Returns all events so far.</summary>
    public abstract Task<IReadOnlyList<string>> EventsAsync();

    /// <summary>Stops the producer after its current transaction. The group members continue.</summary>
    public abstract Task StopProducingAsync();

    public abstract ValueTask DisposeAsync();

    public static HistoryClient StartJava(string bootstrap, int seed) =>
        new External(
            "java",
            [
                .. JavaTools.Options.Split(' '),
                "-cp",
                Path.Combine(Distribution.ApacheKafka().Home, "libs", "*"),
                Script("HistoryClient.java"),
                bootstrap,
                $"{seed}",
            ]
        );

    public static HistoryClient StartLibrdkafka(string bootstrap, int seed) =>
        new External(ExternalClient.Get("confluent-kafka").Executable, [Script("history_client.py"), bootstrap, $"{seed}"]);

    private static string Script(string name) => Path.Combine(Distribution.Checkout, "tests", "system", "Barnabas.Interop.Tests", "History", name);

    /// <summary>A program that prints its events, and echoes the commands "flush" and "stop" when it has executed them.</summary>
    private sealed class External(string file, string[] arguments) : HistoryClient
    {
        private readonly PrintingProcess _process = new(file, arguments);

        public override async Task<IReadOnlyList<string>> EventsAsync()
        {
            await ExecuteAsync("flush");
            return [.. _process.Lines];
        }

        public override Task StopProducingAsync() => ExecuteAsync("stop");

        public override ValueTask DisposeAsync()
        {
            _process.Dispose();
            return ValueTask.CompletedTask;
        }

        private async Task ExecuteAsync(string command)
        {
            await _process.WriteLineAsync(command);
            await _process.WaitForAsync(line => line == command);
        }
    }
}
