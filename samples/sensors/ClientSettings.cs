using Barnabas.Configuration;

namespace Barnabas.Examples.Sensors;

/// <summary>The settings that all clients share: the bootstrap servers, and TLS and SASL settings from the properties file named by CLIENT_CONFIG.</summary>
internal static class ClientSettings
{
    public static Dictionary<string, string> Create(string bootstrap, params (string Key, string Value)[] overrides)
    {
        var settings = Environment.GetEnvironmentVariable("CLIENT_CONFIG") is { Length: > 0 } file ? PropertiesFile.Load(file) : [];
        settings["bootstrap.servers"] = bootstrap;
        foreach (var (key, value) in overrides)
            settings[key] = value;
        return settings;
    }
}
