namespace Barnabas.Configuration.Providers;

/// <summary>Resolves configuration variables (KIP-297). Thread-safe.</summary>
internal interface IConfigProvider
{
    /// <summary>Returns the current value of a key.</summary>
    /// <param name="path">The variable's path, or empty if it has none.</param>
    /// <param name="key">The key.</param>
    /// <exception cref="ConfigException">The key does not exist or access is denied. The message never contains a value.</exception>
    string Get(string path, string key);
}
