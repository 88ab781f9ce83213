using Barnabas.Connect.Errors;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof.Connectors;

internal enum Callback
{
    Start,
    TaskConfigs,
    Poll,
    CommitRecord,
    Commit,
    Open,
    Put,
    PreCommit,
    Close,
    Stop,
}

internal enum PluginFault
{
    /// <summary>Returns within the graceful timeout, ignoring cancellation.</summary>
    IsSlow,

    /// <summary>Returns after the graceful timeout, ignoring cancellation.</summary>
    Blocks,

    /// <summary>Returns when the faults end, ignoring cancellation.</summary>
    Hangs,

    /// <summary>Returns when the faults end or the call is cancelled.</summary>
    Waits,

    Throws,
}

/// <summary>The faults that the callbacks of one connector and its tasks have in a seed.</summary>
internal sealed class Misbehavior
{
    private readonly Random _random;
    private readonly PluginFault[] _faults;
    private readonly bool _stopsSlowly;

    internal Misbehavior(Random random)
    {
        _random = random;
        _faults = random.OneIn(4) ? [] : [.. Enum.GetValues<PluginFault>().Where(_ => random.OneIn(2))];
        _stopsSlowly = random.OneIn(3);
    }

    /// <summary>Chooses the fault of one call, or null. Frequent callbacks fail less often.</summary>
    internal PluginFault? Next(Callback callback)
    {
        var rarity = callback switch
        {
            Callback.CommitRecord => 200,
            Callback.Poll or Callback.Put or Callback.Commit or Callback.PreCommit => 20,
            Callback.Start => 4,
            _ => 7,
        };
        if (_faults.Length > 0 && _random.OneIn(rarity))
            return _random.Pick(_faults);
        return callback == Callback.Stop && _stopsSlowly ? PluginFault.IsSlow : null;
    }

    internal Exception NewException() =>
        _random.Next(5) switch
        {
            0 or 1 => new HttpTimeoutException(),
            2 => new RetriableException("Injected retriable failure."),
            3 => new TimeoutException("Injected timeout."),
            _ => new InvalidOperationException("Injected failure."),
        };

    public override string ToString() => $"faults: [{string.Join(", ", _faults)}], stops slowly: {_stopsSlowly}";

    /// <summary>The exception of an HttpClient timeout, which no token of the worker caused.</summary>
    private sealed class HttpTimeoutException() : TaskCanceledException("Injected HttpClient timeout.");
}
