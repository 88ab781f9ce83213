namespace Barnabas.Connect.Sdk;

/// <summary>A part of a connector's job. The worker's calls never overlap. See <see cref="SourceTask"/> and <see cref="SinkTask"/>.</summary>
public abstract class ConnectTask
{
    /// <summary>The last call. Made exactly once if the task's StartAsync was called, even if that or a later call threw.</summary>
    public virtual Task StopAsync() => Task.CompletedTask;
}
