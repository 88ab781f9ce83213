using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Tests.Support;

/// <summary>One worker's view of a shared config store. It stays at an old snapshot while it is stalled. Read-only.</summary>
internal sealed class StallingConfigStore(IConfigStore shared, TimeProvider time) : IConfigStore
{
    private ClusterConfigState? _stalledAt;

    event Action? IConfigStore.Changed
    {
        add { }
        remove { }
    }

    event Action<RestartRequest>? IConfigStore.RestartRequested
    {
        add { }
        remove { }
    }

    event Action<string, string>? IConfigStore.LoggerLevelSet
    {
        add { }
        remove { }
    }

    public ClusterConfigState State => _stalledAt ?? shared.State;

    public void Stall() => _stalledAt = shared.State;

    public void Resume() => _stalledAt = null;

    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        while (_stalledAt is not null)
            await Task.Delay(TimeSpan.FromMilliseconds(100), time, cancellationToken);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync() => Task.CompletedTask;

    public Task ClaimWritePrivilegesAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task PutConnectorAsync(string name, IReadOnlyDictionary<string, string> configs, TargetState? target, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task RemoveConnectorAsync(string name, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task PutTasksAsync(string name, IReadOnlyList<IReadOnlyDictionary<string, string>> tasks, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task PutTaskCountRecordAsync(string name, int count, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task PutSessionKeyAsync(SessionKey key, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task PutTargetAsync(string name, TargetState target, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task PutRestartAsync(RestartRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task PutLoggerLevelAsync(string logger, string level, CancellationToken cancellationToken) => throw new NotSupportedException();
}
