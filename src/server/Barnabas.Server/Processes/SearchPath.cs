namespace Barnabas.Server.Processes;

/// <summary>Finds executables on PATH.</summary>
internal static class SearchPath
{
    /// <summary>Returns the matching files in PATH order, with symbolic links resolved.</summary>
    public static IEnumerable<string> Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => new FileInfo(Path.Combine(folder, program)))
            .Where(file => file.Exists)
            .Select(file => (file.ResolveLinkTarget(returnFinalTarget: true) ?? file).FullName);
}
