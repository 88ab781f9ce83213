using System.Diagnostics;
using System.Globalization;

namespace Barnabas.Operations.Tests.Soak;

/// <summary>Samples of a process's memory, threads and open files, and of the files in its directory, which contains the file <c>pid</c>.</summary>
internal sealed class ResourceHistory(string directory)
{
    // A count may grow by a sixth plus this much, which covers a pending garbage collection or retention check.
    private static readonly (string Name, long Tolerance)[] Resources = [("MiB", 16), ("threads", 4), ("open files", 20), ("files on disk", 40)];

    private readonly List<long[]> _samples = [];

    public string Name => Path.GetFileName(directory);

    /// <summary>Takes a sample and returns it as text. Fails if the process has exited.</summary>
    public string Sample()
    {
        using var process = Process.GetProcessById(int.Parse(File.ReadAllText(Path.Combine(directory, "pid")), CultureInfo.InvariantCulture));
        var files = Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Count();
        _samples.Add([process.WorkingSet64 >> 20, process.Threads.Count, process.HandleCount, files]);
        return $"{Name}: {string.Join(' ', _samples[^1])}";
    }

    /// <summary>Compares the medians of the second and the last quarter of the samples. The first quarter is the warm-up.</summary>
    public IEnumerable<(string Description, bool Grows)> Trends()
    {
        var quarter = _samples.Count / 4;
        foreach (var (index, (resource, tolerance)) in Resources.Index())
        {
            long Median(IEnumerable<long[]> samples) => samples.Select(sample => sample[index]).Order().ElementAt(quarter / 2);
            var (early, late) = (Median(_samples.Skip(quarter).Take(quarter)), Median(_samples.TakeLast(quarter)));
            yield return ($"{Name}: from {early} to {late} {resource}", late > early + (early / 6) + tolerance);
        }
    }
}
