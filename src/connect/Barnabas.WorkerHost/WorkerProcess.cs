using Barnabas.Server;
using Barnabas.Server.Logging;
using Barnabas.Server.Memory;

namespace Barnabas.WorkerHost;

/// <summary>Prepares this process to host Connect workers, with a log that goes to standard output and <c>logs/connect.log</c>.</summary>
internal sealed class WorkerProcess : IAsyncDisposable
{
    // An idle worker is not latency-sensitive, so its GC threshold is lower than a node's.
    private const long TrimThresholdBytes = 2 * 1024 * 1024;

    private readonly IdleMemory _idleMemory;
    private readonly OutOfMemoryReporter _outOfMemory;
    private readonly LogSink _sink;

    private WorkerProcess(HostContext context, LogLevels levels)
    {
        var logFile = Path.Combine(context.LogDirectory, "connect.log");
        _sink = new LogSink(LogConsole.OfServer(context), logFile, context.Time);
        _idleMemory = new IdleMemory(new ProcessMemory(), context.Time, TrimThresholdBytes);
        Loggers = new NodeLoggerFactory(levels, new TextLayout(), _sink, context.Time);
        _outOfMemory = OutOfMemoryReporter.Install(logFile, context.Time, Loggers.CreateLogger("Barnabas.Connect"));
    }

    public NodeLoggerFactory Loggers { get; }

    /// <summary>Opens the log. If the plugins need the .NET runtime, the process re-executes itself instead.</summary>
    public static async Task<WorkerProcess> StartAsync(HostContext context, IReadOnlyList<string> pluginPath)
    {
        ProcessThreading.DisableInlineCompletions();
        ManagedRuntime.ExecIfNeeded(pluginPath);
        var levels = LogLevels.Load(Path.Combine(context.Home, "config"), "connect-log4j");
        levels.Override(null, Environment.GetEnvironmentVariable("CONNECT_LOG4J_ROOT_LOGLEVEL"), Environment.GetEnvironmentVariable("CONNECT_LOG4J_LOGGERS"));
        await context.Out.FlushAsync();
        var process = new WorkerProcess(context, levels);
        var logger = process.Loggers.CreateLogger("Barnabas.Connect");
        if (pluginPath.Count > 0)
            PluginFailures.Contain(logger);
        foreach (var problem in levels.Problems)
            ServerLogMessages.LogLevelProblem(logger, problem);
        return process;
    }

    public async ValueTask DisposeAsync()
    {
        _outOfMemory.Dispose();
        Loggers.Dispose();
        await _sink.DisposeAsync();
        _idleMemory.Dispose();
    }
}
