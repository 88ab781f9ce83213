namespace Barnabas.Configuration.Providers;

/// <summary>Resolves <c>${directory:/path/to/folder:key}</c> to the content of the file named by the key, such as a mounted Kubernetes secret.</summary>
internal sealed class DirectoryConfigProvider(AllowedPaths allowed) : IConfigProvider
{
    public string Get(string path, string key)
    {
        if (path.Length == 0)
            throw new ConfigException($"The variable for {key} does not specify a directory.");
        var folder = allowed.Check(path);
        if (key.Length == 0 || Path.GetFileName(key) != key)
            throw new ConfigException($"{key} is not a valid file name in {path}.");
        try
        {
            var file = Path.Combine(folder, key);
            return File.Exists(file) ? TextInput.ReadFile(file) : throw new ConfigException($"{path} has no file {key}.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"Could not read file {key} of {path}: {error.Message}");
        }
    }
}
