using System.Text;
using Barnabas.Cli.Framework;

namespace Barnabas.Cli.Tests.Support;

/// <summary>The output and exit code of a command run in the test process.</summary>
internal sealed record VerbRun(int Status, string Out, string Error)
{
    /// <summary>The standard error without the hints, which Apache Kafka's tools do not print.</summary>
    public string KafkaError => string.Join('\n', Error.Split('\n').Where(line => !line.StartsWith("Hint: ", StringComparison.Ordinal)));

    public static async Task<VerbRun> RunAsync(params string[] arguments) => await RunWithAsync("", arguments);

    public static Task<VerbRun> RunWithAsync(string input, params string[] arguments) => RunWithAsync(Encoding.UTF8.GetBytes(input), arguments);

    public static Task<VerbRun> RunWithAsync(byte[] input, params string[] arguments) => RunAsync(input, isTerminal: false, arguments);

    /// <summary>Runs a command as if on a terminal, which enables progress output.</summary>
    public static Task<VerbRun> RunOnTerminalAsync(params string[] arguments) => RunAsync([], isTerminal: true, arguments);

    /// <summary>Runs a command that the token interrupts, as Ctrl+C does.</summary>
    public static Task<VerbRun> RunUntilAsync(string[] arguments, CancellationToken stop) => RunAsync([], isTerminal: false, arguments, stop);

    /// <summary>Runs a command that explains a wait after a second.</summary>
    public static Task<VerbRun> RunImpatientlyAsync(string[] arguments) => RunAsync([], isTerminal: false, arguments, stall: TimeSpan.FromSeconds(1));

    /// <summary>Runs a command as if BARNABAS_COMMAND_CONFIG named the file.</summary>
    public static Task<VerbRun> RunWithConnectionFileAsync(string path, string line, CancellationToken stop = default) =>
        RunAsync([], isTerminal: false, line.Split(' '), stop, connectionFile: path);

    private static async Task<VerbRun> RunAsync(
        byte[] input,
        bool isTerminal,
        string[] arguments,
        CancellationToken stop = default,
        TimeSpan? stall = null,
        string? connectionFile = null
    )
    {
        using var output = new MemoryStream();
        using var error = new StringWriter();
        await using var writer = new StreamWriter(output, new UTF8Encoding(false));
        var status = await VerbRunner.RunAsync(
            new VerbContext
            {
                Input = new MemoryStream(input),
                Out = writer,
                OutputStream = output,
                Error = error,
                Home = AppContext.BaseDirectory,
                LogDirectory = AppContext.BaseDirectory,
                IsTerminal = isTerminal,
                Stop = stop,
                StallWarningDelay = stall,
                ConnectionFilePath = connectionFile,
            },
            arguments
        );
        await writer.FlushAsync();
        return new VerbRun(status, Encoding.UTF8.GetString(output.ToArray()), error.ToString());
    }
}
