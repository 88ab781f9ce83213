using System.Text;

namespace Barnabas.Server;

/// <summary>Reads input text files as UTF-8, unless a byte order mark specifies another encoding.</summary>
internal static class TextFile
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="HostException">The file does not exist or is not valid UTF-8.</exception>
    public static string Read(string path)
    {
        if (Directory.Exists(path))
            throw new HostException($"{path} (Is a directory)");
        if (!File.Exists(path))
            throw new HostException($"{path} (No such file or directory)");
        try
        {
            using var reader = new StreamReader(path, Strict, detectEncodingFromByteOrderMarks: true);
            return reader.ReadToEnd();
        }
        catch (DecoderFallbackException)
        {
            throw new HostException($"{path} is not UTF-8: save it as UTF-8 and try again");
        }
    }
}
