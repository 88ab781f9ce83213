namespace Barnabas.ObjectStores;

/// <summary>Gives a file a name that must be free. On Unix, <c>File.Move</c> checks for the target and then renames, so two writers could succeed.</summary>
internal static class HardLinks
{
    private const int AlreadyExists = 17;

    /// <summary>Returns false if the target exists or the source does not. On Windows, the file loses its former name.</summary>
    public static bool TryCreate(string source, string target)
    {
        try
        {
            if (OperatingSystem.IsWindows())
                File.Move(source, target);
            else
                File.CreateHardLink(target, source);
            return true;
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException or { HResult: AlreadyExists } || File.Exists(target))
        {
            return false;
        }
    }
}
