using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Runtime.Loader;
using Microsoft.Extensions.Logging;

namespace Barnabas.WorkerHost;

/// <summary>Prevents plugin threads and timers from crashing the process or keeping it alive.</summary>
internal static partial class PluginFailures
{
    private static ILogger? _logger;

    /// <summary>Whether this process hosts plugins, whose foreground threads would outlive the command.</summary>
    public static bool HostsPlugins => _logger is not null;

    /// <summary>Logs unhandled exceptions from plugin code. Other unhandled exceptions still terminate the process.</summary>
    public static void Contain(ILogger logger)
    {
        if (RuntimeFeature.IsDynamicCodeSupported && Interlocked.Exchange(ref _logger, logger) is null)
            ExceptionHandling.SetUnhandledExceptionHandler(Handle);
    }

    private static bool Handle(Exception error)
    {
        // A cancellation callback's exception, for example, is wrapped in an AggregateException.
        if (FindPlugin(error) is not { } plugin)
            return error.InnerException is { } inner && (error is AggregateException all ? all.InnerExceptions.All(Handle) : Handle(inner));

        // The message is omitted: without knowing the connector, its secrets cannot be masked.
        PluginExceptionUnhandled(_logger!, error.GetType().FullName, plugin.Name, error.StackTrace);
        return true;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The Native AOT binary loads no plugins.")]
    private static AssemblyLoadContext? FindPlugin(Exception error) =>
        new StackTrace(error)
            .GetFrames()
            .Select(frame => frame.GetMethod()?.Module.Assembly)
            .OfType<System.Reflection.Assembly>()
            .Select(AssemblyLoadContext.GetLoadContext)
            .FirstOrDefault(context => context != AssemblyLoadContext.Default);

    [LoggerMessage(Level = LogLevel.Error, Message = "Unhandled {Exception} on a thread or timer of plugin {Plugin}. The worker continues.\n{StackTrace}")]
    private static partial void PluginExceptionUnhandled(ILogger logger, string? exception, string? plugin, string? stackTrace);
}
