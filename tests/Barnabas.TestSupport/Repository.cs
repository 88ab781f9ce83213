namespace Barnabas.Tests.Support;

/// <summary>The checkout that the tests were built from.</summary>
public static class Repository
{
    public static string Root { get; } = Find();

    /// <summary>The files of the projects that are shipped, which include the FMS demo.</summary>
    public static IEnumerable<string> ProductFiles(string pattern = "*.cs") => SourceFiles("src", pattern).Concat(SourceFiles("samples/fms", pattern));

    public static IEnumerable<string> SourceFiles(string folder, string pattern = "*.cs") =>
        Directory
            .EnumerateFiles(Path.Combine(Root, folder), pattern, SearchOption.AllDirectories)
            .Where(file => !file.Contains("/obj/", StringComparison.Ordinal) && !file.Contains("/bin/", StringComparison.Ordinal));

    private static string Find()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
            if (File.Exists(Path.Combine(folder.FullName, "Barnabas.slnx")))
                return folder.FullName;
        throw new InvalidOperationException($"No Barnabas.slnx above {AppContext.BaseDirectory}");
    }
}
