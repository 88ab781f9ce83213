using Barnabas.Connect.Herding.State;
using Barnabas.Connect.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Herding.Running;

/// <summary>Starts the actions of the state machine. Called on the herder loop.</summary>
internal sealed class ActionExecutor(ConnectorRunner connectors, TaskRunner tasks, IStatusStore statuses, IWorkerGroup group, string workerId, ILogger logger)
{
    public void Execute(HerderAction action)
    {
        // Unlike a switch statement, a switch expression fails to compile if a case is missing.
        Action execute = action switch
        {
            StartConnector start => () => connectors.Start(start),
            StopConnector stop => () => connectors.Stop(stop.Instance),
            ReleaseConnector release => () => connectors.Release(release),
            GenerateTasks generate => () => connectors.GenerateTasks(generate.Instance),
            PublishTasks publish => () => connectors.Publish(publish),
            RestoreVariables restore => () => connectors.RestoreVariables(restore),
            StartTask start => () => tasks.Start(start),
            StopTask stop => () => tasks.Stop(stop.Instance),
            SetTaskTarget change => () => tasks.SetTarget(change),
            WriteStatus write => () => Write(write),
            DeleteActiveTopics delete => () => statuses.ResetTopics(delete.Connector),
            RequestRejoin rejoin => () => group.RequestRejoin(rejoin.Reason),
            LogRestartScheduled restart => () => HerderLogMessages.RestartScheduled(logger, restart.Subject, restart.Delay, restart.Attempt),
            LogMissingTaskConfig missing => () => HerderLogMessages.TaskConfigMissing(logger, missing.Task),
        };
        execute();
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
