namespace Barnabas.Aspire.Hosting;

/// <summary>
/// The files that this package keeps in the app host's store, which is below <c>obj</c>. Each run of the app host has a temporary directory, and locks a file
/// of the same name. A run deletes its directory when it ends, and the directories of killed runs when it starts.
/// </summary>
internal sealed class Workspace : IDisposable
{
    private const string LockExtension = ".lock";

    private readonly string _runs;
    private readonly FileStream _lock;

    public Workspace(string root)
    {
        ToolDirectory = Path.Combine(root, "tools");
        _runs = Directory.CreateDirectory(Path.Combine(root, "runs")).FullName;
        RunDirectory = Path.Combine(_runs, Path.GetRandomFileName());
        _lock = Lock(RunDirectory);
        Directory.CreateDirectory(RunDirectory);
        DeleteEndedRuns();
    }

    /// <summary>The parent of the installed versions of the .NET tool, which all runs share.</summary>
    public string ToolDirectory { get; }

    public string RunDirectory { get; }

    public void Dispose()
    {
        _lock.Dispose();
        DeleteEndedRuns();
    }

    private static FileStream Lock(string run) =>
        new(run + LockExtension, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0, FileOptions.DeleteOnClose);

    private void DeleteEndedRuns()
    {
        foreach (var run in Directory.Exists(_runs) ? Directory.GetDirectories(_runs) : [])
        {
            try
            {
                using (Lock(run))
                    Directory.Delete(run, recursive: true);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The run is in progress, or its broker is still shutting down. A later run deletes the directory.
            }
        }
    }
}
