using System.Text;
using Barnabas.Cli.Framework;

namespace Barnabas.Cli.Tests.Mirror.Support;

/// <summary>A mirror command that runs in the test process until it is stopped. Owns its configuration files.</summary>
internal sealed class RunningMirror : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-mirror-").FullName;
    private readonly CancellationTokenSource _stop = new();
    private readonly StringBuilder _text = new();
    private readonly TextWriter _output;

    private RunningMirror() => _output = TextWriter.Synchronized(new StringWriter(_text));

    public Task<int> Exit { get; private set; } = Task.FromResult(0);

    /// <summary>The standard output and the standard error so far.</summary>
    public string Output
    {
        get
        {
            lock (_output)
                return _text.ToString();
        }
    }

    public static RunningMirror Dedicated(IEnumerable<string> properties, params string[] arguments)
    {
        var mirror = new RunningMirror();
        return mirror.Start(["connect-mirror-maker", mirror.Write("mm2.properties", properties), .. arguments]);
    }

    public static RunningMirror Migration(params string[] arguments) => new RunningMirror().Start(["mirror", .. arguments]);

    public static RunningMirror Legacy(string[] consumer, string[] producer, params string[] arguments)
    {
        var mirror = new RunningMirror();
        var (consumerFile, producerFile) = (mirror.Write("consumer.properties", consumer), mirror.Write("producer.properties", producer));
        return mirror.Start(["kafka-mirror-maker", "--consumer.config", consumerFile, "--producer.config", producerFile, .. arguments]);
    }

    /// <summary>Waits for a condition. Fails with the command's output if the command exits first.</summary>
    public Task UntilAsync(string description, Func<Task<bool>> condition) =>
        Wait.UntilAsync(
            description,
            async () =>
            {
                var isMet = await condition();
                Assert.True(isMet || !Exit.IsCompleted, $"Expected that {description}. The mirror exited after printing:\n{Output}");
                return isMet;
            },
            () => $"The mirror printed:\n{Output}"
        );

    public Task UntilPrintedAsync(string text) => UntilAsync($"it prints \"{text}\"", () => Task.FromResult(Output.Contains(text, StringComparison.Ordinal)));

    /// <summary>Stops the command as SIGTERM does, and checks that it exits with code 0.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        Assert.True(await Exit == 0, Output);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Exit;
        TestContext.Current.TestOutputHelper?.WriteLine(Output);
        _stop.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private string Write(string name, IEnumerable<string> lines)
    {
        var path = Path.Combine(_directory, name);
        File.WriteAllLines(path, lines);
        return path;
    }

    private RunningMirror Start(string[] arguments)
    {
        var context = new VerbContext
        {
            Input = Stream.Null,
            Out = _output,
            OutputStream = Stream.Null,
            Error = _output,
            Home = _directory,
            LogDirectory = _directory,
            IsTerminal = false,
            Stop = _stop.Token,
        };
        Exit = Task.Run(() => VerbRunner.RunAsync(context, arguments));
        return this;
    }
}
