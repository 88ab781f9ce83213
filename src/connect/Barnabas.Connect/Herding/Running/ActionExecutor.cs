using Barnabas.Connect.Herding.State;
using Barnabas.Connect.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Herding.Running;

/// <summary>Starts the actions of the state machine. Called on the herder loop.</summary>
internal sealed class ActionExecutor(ConnectorRunner connectors, TaskRunner tasks, IStatusStore statuses, IWorkerGroup group, string workerId, ILogger logger)
{
    public void Execute(HerderAction action)
    {
        switch (action)
        {
            case StartConnector start:
                connectors.Start(start);
                break;
            case StopConnector stop:
                connectors.Stop(stop.Instance);
                break;
            case ReleaseConnector release:
                connectors.Release(release);
                break;
            case GenerateTasks generate:
                connectors.GenerateTasks(generate.Instance);
                break;
            case PublishTasks publish:
                connectors.Publish(publish);
                break;
            case RestoreVariables restore:
                connectors.RestoreVariables(restore);
                break;
            case StartTask start:
                tasks.Start(start);
                break;
            case StopTask stop:
                tasks.Stop(stop.Instance);
                break;
            case SetTaskTarget change:
                tasks.SetTarget(change);
                break;
            case WriteStatus write:
                Write(write);
                break;
            case DeleteActiveTopics delete:
                statuses.ResetTopics(delete.Connector);
                break;
            case RequestRejoin rejoin:
                group.RequestRejoin(rejoin.Reason);
                break;
            case LogRestartScheduled restart:
                HerderLogMessages.RestartScheduled(logger, restart.Subject, restart.Delay, restart.Attempt);
                break;
            case LogMissingTaskConfig missing:
                HerderLogMessages.TaskConfigMissing(logger, missing.Task);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(action), action.GetType().Name, "Unknown herder action.");
        }
    }

    private void Write(WriteStatus write)
    {
        var (task, connector) = (write.Key.TaskId, write.Key.Connector);
        if (write.OnlyIfOwn && (task is null ? statuses.Get(connector) : statuses.Get(task.Value))?.WorkerId != workerId)
            return;
        if (task is null)
            statuses.Put(connector, write.Status);
        else
            statuses.Put(task.Value, write.Status);
    }
}
