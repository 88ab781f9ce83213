namespace Barnabas.WebConsole.Cluster;

/// <summary>Detects growing consumer lag. Lag rises and falls with each periodic commit, so the trend compares its minima. Immutable.</summary>
internal sealed class LagTrend
{
    private const int MinPoints = 8;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    private readonly (DateTimeOffset At, long Lag)[] _points;

    public LagTrend(DateTimeOffset at, long lag)
        : this([(at, lag)]) { }

    private LagTrend((DateTimeOffset At, long Lag)[] points) => _points = points;

    /// <summary>The slope between the minima of the older and newer halves of the window, or 0 if there are too few points.</summary>
    public double PerSecond
    {
        get
        {
            if (_points.Length < MinPoints)
                return 0;
            var half = _points.Length / 2;
            var (before, now) = (_points[..half].MinBy(point => point.Lag), _points[half..].MinBy(point => point.Lag));
            return (now.Lag - before.Lag) / (now.At - before.At).TotalSeconds;
        }
    }

    public LagTrend Next(DateTimeOffset at, long lag)
    {
        // A large cluster is polled less often, so keep the minimum number of points even if they are outside the window.
        var old = _points.Length - Math.Max(MinPoints - 1, _points.Count(point => at - point.At <= Window));
        return new LagTrend([.. _points[Math.Max(0, old)..], (at, lag)]);
    }
}
