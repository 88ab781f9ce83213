using Microsoft.Win32.SafeHandles;

namespace Barnabas.Transport;

/// <summary>Opens standard output for writers that must detect a broken pipe, which the console stream ignores.</summary>
internal static class StandardOutput
{
    private const int Descriptor = 1;

    /// <summary>Pipes are written directly. Files use the console stream, which shares its file position with standard error.</summary>
    public static Stream Open()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected)
            return Console.OpenStandardOutput();
        var pipe = new FileStream(new SafeFileHandle(Descriptor, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        return pipe.CanSeek ? Console.OpenStandardOutput() : pipe;
    }
}
