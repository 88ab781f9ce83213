namespace Barnabas.Schemas.Tests;

/// <summary>Locates the files of the packages in <see cref="DataTools.Python"/>.</summary>
internal static class PythonPackages
{
    public static string Find(string package) =>
        Directory
            .GetDirectories(Path.GetFullPath("../../lib", DataTools.Python), "python3*")
            .Select(version => Path.Combine(version, "site-packages", package))
            .First(Directory.Exists);
}
