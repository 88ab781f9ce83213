namespace Barnabas.Configuration.Validation;

/// <summary>Validates the value of a configuration key.</summary>
public abstract class ConfigValidator
{
    /// <summary>Checks a parsed value.</summary>
    /// <exception cref="ConfigException">The value is invalid. Uses Kafka's error message.</exception>
    public abstract void EnsureValid(string name, object? value);

    /// <summary>The valid values in Kafka's notation, for help and documentation.</summary>
    public abstract string Describe();
}
