using System.Text.RegularExpressions;
using Barnabas.Server.Jvm;

namespace Barnabas.Server.Container;

/// <summary>Translates the variables of confluentinc/cp-schema-registry to the properties of a schema registry.</summary>
internal static partial class SchemaRegistryVariables
{
    public const string Prefix = "SCHEMA_REGISTRY_";

    public static ContainerSetup Read(ContainerHost host)
    {
        var setup = new ContainerSetup(host, JvmOptions.Parse("schema-registry-start", host.Variables.GetValueOrDefault, host.ReadFile));
        var port = setup.Take(Prefix + "PORT") ?? "8081";
        foreach (var (name, value) in setup.TakeAll(IsSetting).Where(pair => pair.Value.Length > 0))
            setup.Properties[ContainerKeys.KeyOf(name[Prefix.Length..])] = ContainerKeys.Unescape(name, value);
        setup.Properties.TryAdd("listeners", $"http://0.0.0.0:{port}");
        setup.WarnIgnored(setup.Variables.Keys.Where(name => name.StartsWith(Prefix + "JMX_", StringComparison.Ordinal)), "there is no JMX port");
        return setup;
    }

    /// <summary>Fails if the container has registry settings, which the registry of <c>--schema-registry</c> would ignore.</summary>
    public static void RequireNone(ContainerHost host) =>
        ContainerSettings.Reject(
            host.Settings.Select(pair => pair.Key).Where(IsSetting).Order(StringComparer.Ordinal),
            "--schema-registry does not read these variables. Run the registry in a separate container"
        );

    private static bool IsSetting(string name) => name.StartsWith(Prefix, StringComparison.Ordinal) && !LauncherVariable().IsMatch(name);

    [GeneratedRegex("_OPTS$|^SCHEMA_REGISTRY_(URL$|JMX_|(TOOLS_)?LOG4J_)")]
    private static partial Regex LauncherVariable();
}
