using Barnabas.Connect.Tasks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Herding;

internal static partial class HerderLogMessages
{
    [LoggerMessage(Level = LogLevel.Error, Message = "Unexpected error in the herder: {Reason}. Continuing with the next step.")]
    public static partial void WorkFailed(ILogger logger, string reason, Exception error);

    [LoggerMessage(Level = LogLevel.Error, Message = "The herder did not stop within {Timeout}. Continuing the shutdown.")]
    public static partial void HerderDidNotStop(ILogger logger, TimeSpan timeout);

    [LoggerMessage(Level = LogLevel.Error, Message = "Connector {Name} failed: {Reason}")]
    public static partial void ConnectorFailed(ILogger logger, string name, string reason, Exception error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Connector {Name} did not stop within {Timeout} (task.shutdown.graceful.timeout.ms). Abandoning it.")]
    public static partial void ConnectorAbandoned(ILogger logger, string name, TimeSpan timeout);

    [LoggerMessage(Level = LogLevel.Error, Message = "Connector {Name} failed to generate its task configurations: {Reason}. Retrying.")]
    public static partial void TasksNotGenerated(ILogger logger, string name, string reason, Exception error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to publish the task configurations of connector {Name}: {Reason}. Retrying.")]
    public static partial void TasksNotPublished(ILogger logger, string name, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The leader failed to write to the config topic: {Reason}. Retrying.")]
    public static partial void LeaderDutiesFailed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to start task {Task}: {Reason}")]
    public static partial void TaskNotStarted(ILogger logger, ConnectorTaskId task, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Failed to start task {Task}: the config topic has no configuration for it. Stop and resume the connector."
    )]
    public static partial void TaskConfigMissing(ILogger logger, ConnectorTaskId task);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Ignored {Settings} of connector {Name}: a connector may not declare config providers. Use config.providers in the worker configuration."
    )]
    public static partial void ProvidersIgnored(ILogger logger, string settings, string name);

    [LoggerMessage(Level = LogLevel.Information, Message = "Wrote the configuration of connector {Name} to the config topic.")]
    public static partial void ConnectorConfigured(ILogger logger, string name);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The stored configuration of {Names} differs from this process's file. The leader's file applies. "
            + "To change the configuration, restart all processes with the new file."
    )]
    public static partial void LeaderHasOtherConfig(ILogger logger, string names);

    [LoggerMessage(Level = LogLevel.Information, Message = "Connector {Name} was removed.")]
    public static partial void Removed(ILogger logger, string name);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Subject} failed. Restarting it in {Delay} (attempt {Attempt}; see task.restart.enable).")]
    public static partial void RestartScheduled(ILogger logger, string subject, TimeSpan delay, int attempt);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Timed out writing statuses to the status topic. Other workers may report outdated statuses.")]
    public static partial void StatusNotFlushed(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "Fenced the {Count} previous tasks of connector {Name}.")]
    public static partial void Fenced(ILogger logger, string name, int count);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Connector {Name}: {Warning}")]
    public static partial void UnusedKeys(ILogger logger, string name, string warning);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to store the lost record count of connector {Name}: {Reason}. This change of the count will not survive a restart of the worker."
    )]
    public static partial void LossNotStored(ILogger logger, string name, string reason);
}
