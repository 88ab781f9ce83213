using Aspire.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Aspire.Hosting;

/// <summary>Finds the barnabas executable, and installs it if necessary. Thread-safe, also if several app hosts share the workspace.</summary>
/// <param name="workspace">The location of installed tools.</param>
/// <param name="tool">Null if this library was not restored from a feed.</param>
/// <param name="searchPath">The value of PATH.</param>
internal sealed class ExecutableLocator(Workspace workspace, ToolPackage? tool, string searchPath)
{
    // The package's buildTransitive targets set this runtime option.
    private const string PackageDirectoryOption = "Barnabas.Aspire.Hosting.PackageDirectory";
    private const string Remedy =
        "Install Barnabas with \"dotnet tool install --global barnabas --add-source FEED\", or pass the path of its executable to WithCommand. "
        + "See docs/aspire.md.";

    private static readonly string[] s_extensions = OperatingSystem.IsWindows() ? [".exe", ".cmd", ".bat", ""] : [""];

    public static ExecutableLocator OfProcess(Workspace workspace) =>
        new(
            workspace,
            AppContext.GetData(PackageDirectoryOption) is string directory ? ToolPackage.Read(directory) : null,
            Environment.GetEnvironmentVariable("PATH") ?? ""
        );

    /// <summary>Returns the path of the .NET tool with this package's version, or else of barnabas on PATH.</summary>
    /// <exception cref="DistributedApplicationException">Neither is available.</exception>
    public async Task<string> LocateAsync(ILogger logger, CancellationToken cancellationToken)
    {
        if (tool is null)
            return FindOnPath("barnabas") ?? throw new DistributedApplicationException($"The barnabas executable is not on PATH. {Remedy}");
        try
        {
            return await InstallAsync(tool, logger, cancellationToken);
        }
        catch (DistributedApplicationException error)
        {
            var path = FindOnPath("barnabas") ?? throw new DistributedApplicationException($"{error.Message} The executable is not on PATH either. {Remedy}");
            AspireLogMessages.UsingSearchPath(logger, error.Message, path);
            return path;
        }
    }

    /// <summary>Returns the full path of a command that the application has set. As in a shell, a command without a directory is searched on PATH.</summary>
    /// <exception cref="DistributedApplicationException">The file does not exist.</exception>
    public string Resolve(string command, string baseDirectory)
    {
        var (path, problem) =
            Path.GetFileName(command) == command
                ? (FindOnPath(command), $"{command} is not on PATH")
                : (Find(Path.GetFullPath(command, baseDirectory)), $"{Path.GetFullPath(command, baseDirectory)} does not exist");
        return path ?? throw new DistributedApplicationException($"The barnabas executable {problem}. Correct the argument of WithCommand.");
    }

    private static string? Find(string path) => s_extensions.Select(extension => path + extension).FirstOrDefault(File.Exists);

    private string? FindOnPath(string name) =>
        searchPath
            .Split(Path.PathSeparator)
            .Where(Path.IsPathFullyQualified)
            .Select(directory => Find(Path.Combine(directory, name)))
            .FirstOrDefault(path => path is not null);

    private async Task<string> InstallAsync(ToolPackage package, ILogger logger, CancellationToken cancellationToken)
    {
        var directory = Path.Combine(workspace.ToolDirectory, package.Version);
        var executable = Path.Combine(directory, "barnabas");
        if (!Directory.Exists(directory))
        {
            // The directory appears only when it is complete.
            AspireLogMessages.InstallingTool(logger, package.Version, package.Feed);
            var incomplete = Path.Combine(workspace.RunDirectory, Path.GetRandomFileName());
            await package.InstallAsync(incomplete, cancellationToken);
            Directory.CreateDirectory(workspace.ToolDirectory);
            try
            {
                Directory.Move(incomplete, directory);
            }
            catch (IOException) when (Directory.Exists(directory))
            {
                // A concurrent installation finished first.
            }
        }
        return Find(executable) ?? throw new DistributedApplicationException($"{directory} has no barnabas executable. Delete it to install the tool again.");
    }
}
