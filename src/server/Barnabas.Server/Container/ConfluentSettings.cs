namespace Barnabas.Server.Container;

/// <summary>Removes the settings of Confluent's monitoring and licensing, which brokers and Connect workers can run without.</summary>
internal static class ConfluentSettings
{
    private static readonly string[] MonitoringPackages = ["io.confluent.metrics.", "io.confluent.monitoring.", "io.confluent.telemetry."];

    /// <exception cref="HostException">A storage or authorization feature of Confluent Server is enabled.</exception>
    public static void Apply(ContainerSetup setup)
    {
        var properties = setup.Properties;
        if (ContainerSettings.IsYes(properties.GetValueOrDefault("confluent.tier.enable")))
            throw new HostException("confluent.tier.enable: Confluent's tiered storage is not supported. Remove the setting to keep all data on local disks");
        if (properties.GetValueOrDefault("confluent.authorizer.access.rule.providers", "").Contains("CONFLUENT", StringComparison.OrdinalIgnoreCase))
            throw new HostException("confluent.authorizer.access.rule.providers: Confluent's role-based access control is not supported. Use ACLs instead");

        List<string> ignored = [];
        foreach (var (key, value) in properties.ToList())
        {
            if (key.StartsWith("confluent.", StringComparison.Ordinal) || key.Contains(".confluent.monitoring.", StringComparison.Ordinal))
            {
                properties.Remove(key);
                ignored.Add(key);
            }
            else if (key.EndsWith("metric.reporters", StringComparison.Ordinal) || key.EndsWith("interceptor.classes", StringComparison.Ordinal))
            {
                var classes = ListenerText.Split(value).ToLookup(name => MonitoringPackages.Any(package => name.StartsWith(package, StringComparison.Ordinal)));
                ignored.AddRange(classes[true]);
                if (classes.Contains(false))
                    properties[key] = string.Join(',', classes[false]);
                else
                    properties.Remove(key);
            }
        }
        setup.WarnIgnored(ignored, "the features of Confluent Platform are not available");
    }
}
