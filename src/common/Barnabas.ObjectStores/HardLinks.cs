using System.Runtime.InteropServices;

namespace Barnabas.ObjectStores;

/// <summary>Gives a file a name that must be free. On Unix, <c>File.Move</c> checks for the target and then renames, so two writers could succeed.</summary>
internal static partial class HardLinks
{
    private const int NoSuchFile = 2;
    private const int AlreadyExists = 17;

    /// <summary>Returns false if the target exists or the source does not. On Windows, the file loses its former name.</summary>
    public static bool TryCreate(string source, string target)
    {
        if (OperatingSystem.IsWindows())
        {
            try
            {
                File.Move(source, target);
                return true;
            }
            catch (IOException) when (File.Exists(target))
            {
                return false;
            }
        }

        if (Link(source, target) == 0)
            return true;
        return Marshal.GetLastPInvokeError() is AlreadyExists or NoSuchFile
            ? false
            : throw new IOException($"Cannot create a hard link at {target}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Link(string source, string target);
}
