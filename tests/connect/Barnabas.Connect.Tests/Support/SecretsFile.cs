namespace Barnabas.Connect.Tests.Support;

/// <summary>A properties file in a temporary directory, and the worker settings of a provider that may read only that directory.</summary>
internal sealed class SecretsFile : IDisposable
{
    public const string ProviderClass = "org.apache.kafka.common.config.provider.FileConfigProvider";

    private readonly Dictionary<string, string> _values = [];

    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("barnabas-secrets-").FullName;

    public Dictionary<string, string> Provider =>
        new()
        {
            ["config.providers"] = "file",
            ["config.providers.file.class"] = ProviderClass,
            ["config.providers.file.param.allowed.paths"] = Directory,
        };

    /// <summary>Sets or rotates a secret.</summary>
    /// <returns>Its variable.</returns>
    public string Set(string key, string value)
    {
        _values[key] = value;
        var file = Path.Combine(Directory, "values.properties");
        System.IO.File.WriteAllLines(file + ".new", _values.Select(pair => $"{pair.Key}={pair.Value}"));
        System.IO.File.Move(file + ".new", file, overwrite: true);
        return $"${{file:{file}:{key}}}";
    }

    public void Dispose() => System.IO.Directory.Delete(Directory, recursive: true);
}
