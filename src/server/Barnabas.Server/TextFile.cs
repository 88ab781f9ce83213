using System.Text;
using Barnabas.Configuration;

namespace Barnabas.Server;

/// <summary>Reads the text files that a command line names.</summary>
internal static class TextFile
{
    /// <exception cref="HostException">The file does not exist or cannot be decoded.</exception>
    public static string Read(string path, Encoding? declared = null)
    {
        if (!File.Exists(path))
            throw new HostException(Directory.Exists(path) ? $"{path} (Is a directory)" : $"{path} (No such file or directory)");
        try
        {
            return TextInput.ReadFile(path, declared);
        }
        catch (ConfigException error)
        {
            throw new HostException(error.Message);
        }
    }
}
