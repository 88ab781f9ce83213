using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Disks;

/// <summary>
/// A node's <see cref="WritebackPacer"/>s: one for each log directory, and one for all other files, such as a tiered storage directory. Each has its own
/// thread, which starts on demand, so that a slow disk delays neither flushes nor other disks. Systems other than Linux have none.
/// </summary>
internal sealed class WritebackThreads : IDisposable
{
    private readonly StorageWorkers[] _workers;

    public WritebackThreads(IEnumerable<string> directories, TimeProvider time, ILogger logger)
    {
        string[] paths = OperatingSystem.IsLinux()
            ? [.. directories.Select(Path.GetFullPath).Append("/").Distinct().OrderByDescending(path => path.Length)]
            : [];
        _workers = Array.ConvertAll(paths, _ => new StorageWorkers(time, logger, threads: 1));
        Pacers = [.. paths.Zip(_workers, (path, worker) => new WritebackPacer(path, time, work => worker.Run(work)))];
    }

    public WritebackPacer[] Pacers { get; }

    /// <summary>Does not wait for the threads, because one may be blocked on a hung disk.</summary>
    public void Dispose()
    {
        foreach (var worker in _workers)
            worker.Stop();
    }
}
