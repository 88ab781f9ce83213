using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Security;
using Barnabas.Configuration;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Options;

/// <summary>
/// Makes <c>section.Get&lt;ConsumerOptions&gt;()</c> and <c>section.Bind(options)</c> read settings as <see cref="SectionReader"/> does. On its own, .NET's
/// binder reads a bare number as days, and ignores Kafka's names and the client's subsection.
/// </summary>
internal static class BinderCorrection
{
    /// <summary>Overwrites the properties that the section sets. Called while the binder sets its last property.</summary>
    /// <param name="options">The options that are being bound.</param>
    /// <param name="child">Any child of the section; the binder passes no section to the object that it binds.</param>
    /// <param name="kind">The name of the client's subsection.</param>
    /// <param name="names">The client's keys.</param>
    /// <exception cref="ConfigException">A value is invalid.</exception>
    public static void Apply<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicProperties)] T>(
        T options,
        IConfigurationSection child,
        string kind,
        SettingNames names
    )
        where T : ClientOptions
    {
        if (ConfigurationRoots.Of(child) is not { } root)
            return;
        IConfiguration section = ConfigurationPath.GetParentPath(child.Path) is { } path ? root.GetSection(path) : root;
        var settings = SectionReader.ReadKnown(section, kind, names);
        SecuritySettings.TranslateTls(settings);
        foreach (var property in typeof(T).GetProperties())
        {
            if (property.PropertyType == typeof(SaslOptions))
                property.SetValue(options, SecuritySettings.TakeLogin(settings, options.Sasl));
            else if (property.Name == nameof(ClientOptions.SslProperties))
                property.SetValue(options, MergeTls(options.SslProperties, settings));
            else if (names.Find(property.Name) is { } key && settings.TryGetValue(key.Name, out var text))
                property.SetValue(options, Convert(Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType, key, text));
        }
    }

    private static Dictionary<string, string> MergeTls(IReadOnlyDictionary<string, string> current, Dictionary<string, string> settings)
    {
        var merged = current.ToDictionary();
        foreach (var (name, value) in settings.Where(setting => setting.Key.StartsWith("ssl.", StringComparison.Ordinal)))
            merged[name] = value;
        return merged;
    }

    private static object? Convert(Type type, ConfigKey key, string text)
    {
        if (type == typeof(TimeSpan))
            return ConfigValues.ToDuration(long.Parse(text, CultureInfo.InvariantCulture));
        if (type.IsEnum)
            return Enum.Parse(type, text.Replace("_", "", StringComparison.Ordinal), ignoreCase: true);
        if (type == typeof(OffsetReset))
            return OffsetReset.Parse(text);
        if (type == typeof(IPartitioner))
            return Partitioners.Parse(text);
        var value = key.Parse(text);
        return key.Name is "receive.buffer.bytes" or "send.buffer.bytes" && value is <= 0 ? null : value;
    }
}
