using System.Collections;
using System.Globalization;

namespace Confluent.Kafka;

/// <summary>A set of librdkafka properties. Derived classes expose them as typed members.</summary>
public class Config : IEnumerable<KeyValuePair<string, string>>
{
    /// <summary>The underlying properties.</summary>
    protected IDictionary<string, string> properties;

    /// <summary>Creates an empty configuration.</summary>
    public Config() => properties = new Dictionary<string, string>();

    /// <summary>Wraps the properties of another configuration without copying them. Changes affect both.</summary>
    public Config(Config config) => properties = config.properties;

    /// <summary>Wraps a dictionary without copying it.</summary>
    public Config(IDictionary<string, string> config) => properties = config;

    /// <summary><c>dotnet.cancellation.delay.max.ms</c>: ignored, because cancellation is immediate.</summary>
    public int CancellationDelayMaxMs
    {
        set => SetObject(ConfigPropertyNames.CancellationDelayMaxMs, value);
    }

    /// <summary>Sets a property.</summary>
    public void Set(string key, string val) => properties[key] = val;

    /// <summary>Gets a property value, or null if it is not set.</summary>
    public string Get(string key) => properties.TryGetValue(key, out var value) ? value : null;

    /// <summary>All properties that are set.</summary>
    public IEnumerator<KeyValuePair<string, string>> GetEnumerator() => properties.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => properties.GetEnumerator();

    /// <summary>Sets a property to librdkafka's string form of a value. Null removes the property.</summary>
    protected void SetObject(string name, object val)
    {
        if (val is null)
            properties.Remove(name);
        else
            properties[name] = val is Enum choice ? EnumTexts.ToText(choice) : Convert.ToString(val, CultureInfo.InvariantCulture);
    }

    /// <summary>Gets a property as an integer.</summary>
    /// <exception cref="FormatException">The value is not a valid number.</exception>
    protected int? GetInt(string key) => Get(key) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    /// <summary>Gets a property as a boolean.</summary>
    /// <exception cref="FormatException">The value is not a valid boolean.</exception>
    protected bool? GetBool(string key) => Get(key) is { } text ? bool.Parse(text) : null;

    /// <summary>Gets a property as a double.</summary>
    /// <exception cref="FormatException">The value is not a valid number.</exception>
    protected double? GetDouble(string key) => Get(key) is { } text ? double.Parse(text, CultureInfo.InvariantCulture) : null;

    /// <summary>Gets a property as an enum value.</summary>
    /// <exception cref="ArgumentException">The enumeration has no such member.</exception>
    protected object GetEnum(Type type, string key) => Get(key) is { } text ? EnumTexts.Parse(type, text) : null;
}
