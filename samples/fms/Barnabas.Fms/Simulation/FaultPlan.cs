namespace Barnabas.Fms.Simulation;

/// <summary>The faults injected into the simulator. Thread-safe.</summary>
public sealed class FaultPlan
{
    private const int MaxFailurePeriods = 100;

    private readonly Lock _gate = new();
    private readonly List<Spell> _failurePeriods = [];
    private volatile bool _isDown;
    private volatile bool _returnsErrors;
    private int _delayMs;

    /// <summary>The fault names that the control endpoint accepts.</summary>
    public static IReadOnlyList<string> Kinds { get; } = ["failing", "down", "errors", "slow"];

    /// <summary>Whether connections are closed without a response.</summary>
    public bool IsDown
    {
        get => _isDown;
        set => _isDown = value;
    }

    /// <summary>Whether every response is HTTP 500.</summary>
    public bool ReturnsErrors
    {
        get => _returnsErrors;
        set => _returnsErrors = value;
    }

    /// <summary>The delay before each response.</summary>
    public TimeSpan Delay
    {
        get => TimeSpan.FromMilliseconds(Volatile.Read(ref _delayMs));
        set => Volatile.Write(ref _delayMs, (int)value.TotalMilliseconds);
    }

    /// <summary>The devices that are currently failing.</summary>
    public IReadOnlyList<int> Failing
    {
        get
        {
            lock (_gate)
                return [.. _failurePeriods.Where(spell => spell.End is null).Select(spell => spell.Device).Order()];
        }
    }

    /// <summary>Marks a device as failing, starting at the given time.</summary>
    public void Fail(int device, DateTimeOffset from)
    {
        lock (_gate)
        {
            if (_failurePeriods.Exists(spell => spell.Device == device && spell.End is null))
                return;
            if (_failurePeriods.Count == MaxFailurePeriods)
                _failurePeriods.RemoveAt(0);
            _failurePeriods.Add(new Spell(device, from, null));
        }
    }

    /// <summary>Ends a device's failure at the given time; null means all devices.</summary>
    public void Repair(int? device, DateTimeOffset until)
    {
        lock (_gate)
        {
            for (var at = 0; at < _failurePeriods.Count; at++)
                if (_failurePeriods[at].End is null && (device is null || _failurePeriods[at].Device == device))
                    _failurePeriods[at] = _failurePeriods[at] with { End = until };
        }
    }

    /// <summary>Whether a device was failing at the given time, so that past readings do not change.</summary>
    public bool IsFailing(int device, DateTimeOffset at)
    {
        lock (_gate)
        {
            foreach (var spell in _failurePeriods)
                if (spell.Device == device && spell.Begin <= at && (spell.End is not { } end || at < end))
                    return true;
            return false;
        }
    }

    private sealed record Spell(int Device, DateTimeOffset Begin, DateTimeOffset? End);
}
