namespace Barnabas.Bench.Results;

/// <summary>The median, minimum and maximum across rounds.</summary>
internal sealed record Summary(double Median, double Minimum, double Maximum)
{
    public static Summary? Of(IReadOnlyCollection<double> values)
    {
        if (values.Count == 0)
            return null;
        var sorted = values.Order().ToList();
        var middle = sorted.Count / 2;
        var median = sorted.Count % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
        return new Summary(median, sorted[0], sorted[^1]);
    }
}
