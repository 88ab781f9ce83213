using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Threading;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Herding.State;

/// <summary>
/// Keeps a connector's stored task configurations in sync with those that the connector instance generated. The stored configurations can change unexpectedly:
/// stopping the connector clears them, and a worker that previously ran the connector may publish its own late. Part of <see cref="HerderStateMachine"/>.
/// </summary>
internal sealed class TaskConfigTracker
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StopDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(60);

    private IReadOnlyList<IReadOnlyDictionary<string, string>>? _generated;
    private bool _needsGeneration = true;
    private bool _needsRestore = true;
    private bool _isSecretRotated;
    private int _attempts;
    private int _generation;

    // Stored configurations that must be published again even if they are unchanged, so that the tasks resolve a rotated secret.
    private IReadOnlyList<IReadOnlyDictionary<string, string>>? _outdated;

    // The last stored state that matched, so that most steps compare nothing.
    private ConnectorConfig? _verified;

    /// <summary>Whether an action is in progress.</summary>
    public bool IsBusy { get; private set; }

    public DateTimeOffset RetryAt { get; private set; }

    /// <summary>The trace of the last attempt to generate task configurations; null if it succeeded.</summary>
    public string? GenerationFailure { get; private set; }

    /// <summary>Why the last attempt to publish failed; null if nothing remains to be published.</summary>
    public Waiting? PublishFailure { get; private set; }

    public TaskConfigTracker ForNextInstance() => new() { _outdated = _outdated, _isSecretRotated = _isSecretRotated };

    public void OnReconfigurationRequested() => _needsGeneration = true;

    /// <summary>Records that a config provider variable has a different value than it had for the previous connector instance.</summary>
    public void OnSecretRotated() => _isSecretRotated = true;

    public void OnGenerated(IReadOnlyList<IReadOnlyDictionary<string, string>> tasks)
    {
        (IsBusy, GenerationFailure) = (false, null);
        (_generated, _verified) = (tasks, null);
    }

    public void OnGenerationFailed(string trace, DateTimeOffset now)
    {
        (IsBusy, GenerationFailure, _needsGeneration) = (false, trace, true);
        BackOff(now);
    }

    public void OnPublished(DateTimeOffset now)
    {
        (IsBusy, PublishFailure, _needsRestore) = (false, null, false);

        // If the stored configurations still differ, another worker is publishing too.
        BackOff(now);
    }

    public void OnPublishFailed(string reason, DateTimeOffset now)
    {
        IsBusy = false;
        PublishFailure = new Waiting($"Failed to publish the task configurations: {reason}", PublishFailure?.Since ?? now);
        BackOff(now);
    }

    /// <summary>Returns the next action, if any. A paused or failed connector cannot generate task configurations.</summary>
    public HerderAction? Step(ConnectorInstance instance, ConnectorConfig config, bool canGenerate, ClusterView view)
    {
        // A rebalance may have elected a leader that is reachable.
        if (PublishFailure is not null && _generation != view.Assignment.Generation)
            RetryAt = default;
        _generation = view.Assignment.Generation;
        if (_isSecretRotated)
            (_outdated, _isSecretRotated) = (config.Tasks, false);
        if (!canGenerate)
            _needsGeneration = true;
        if (IsBusy)
            return null;
        if (canGenerate ? IsStored(config) && GenerationFailure is null : !_needsRestore || config.Tasks.Count == 0)
        {
            (_attempts, RetryAt, PublishFailure) = (0, default, null);
            if (!canGenerate || !_needsGeneration)
                return null;
        }

        // A stop first empties the stored configurations. Its target state usually follows within this delay.
        if (canGenerate && _verified is not null && config.Tasks.Count == 0 && !IsStored(config))
            (_verified, RetryAt) = (null, view.Now + StopDelay);
        if (view.Now < RetryAt)
            return null;
        IsBusy = true;
        if (!canGenerate)
            return new RestoreVariables(instance, config);
        if (!_needsGeneration)
            return new PublishTasks(instance, config.Configs, _generated!);
        _needsGeneration = false;
        return new GenerateTasks(instance);
    }

    private bool IsStored(ConnectorConfig config)
    {
        if (ReferenceEquals(_verified, config))
            return true;
        var isStored =
            _generated is not null
            && ConfigMaps.AreEqual(config.Applied, config.Configs)
            && ConfigMaps.AreEqual(_generated, config.Tasks)
            && (_generated.Count == 0 || !ReferenceEquals(_outdated, config.Tasks));
        if (isStored)
            _verified = config;
        return isStored;
    }

    private void BackOff(DateTimeOffset now) => RetryAt = now + ExponentialBackoff.After(++_attempts, InitialBackoff, MaxBackoff);
}
