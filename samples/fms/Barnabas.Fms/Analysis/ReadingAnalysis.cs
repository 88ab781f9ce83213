using Barnabas.Fms.Readings;

namespace Barnabas.Fms.Analysis;

/// <summary>The result of analysing a reading.</summary>
internal struct ReadingAnalysis
{
    /// <summary>The moving averages, including this reading.</summary>
    public Measures Averages;

    /// <summary>A bit mask of the measurements that exceed their thresholds.</summary>
    public int Exceeded;

    /// <summary>True (CRITICAL) if the device has failed or a threshold is exceeded; otherwise false (NORMAL).</summary>
    public bool IsCritical;
}
