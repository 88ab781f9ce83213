using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Validates broker config changes before they are sent to the controller, because only the broker knows its static configuration and environment.
/// </summary>
internal sealed class ConfigAdminManager(BrokerIdentity identity, DynamicBrokerConfig config)
{
    /// <summary>Validates an incremental change. Non-broker resources are left to the controller.</summary>
    /// <exception cref="KafkaException">INVALID_REQUEST: the resource is another broker, or the resulting configuration is invalid.</exception>
    public void Check(IncrementalAlterConfigsRequest.AlterConfigsResource resource)
    {
        if (resource.ResourceType != (sbyte)ConfigResourceType.Broker)
            return;
        var proposed = new Dictionary<string, string>(Existing(resource.ResourceName), StringComparer.Ordinal);
        foreach (var operation in resource.Configs)
        {
            if (operation.ConfigOperation == (sbyte)AlterOperation.Delete)
                proposed.Remove(operation.Name);
            else if (operation.Value is null)
                return; // The controller rejects the request and lists all such keys.
            else if (operation.ConfigOperation == (sbyte)AlterOperation.Set)
                proposed[operation.Name] = operation.Value;
            else if (DynamicConfigRules.Find(operation.Name) is { Type: ConfigType.List } key)
                proposed[operation.Name] = Merge(
                    proposed.GetValueOrDefault(operation.Name) ?? key.Default ?? "",
                    operation.Value,
                    (AlterOperation)operation.ConfigOperation
                );
            else
                return; // The controller also rejects list operations on non-list keys.
        }
        Check(resource.ResourceName, proposed, resource.Configs.ConvertAll(operation => operation.Name));
    }

    /// <summary>Validates a full replacement of the dynamic configuration.</summary>
    /// <exception cref="KafkaException">INVALID_REQUEST: the resource is another broker, or the configuration is invalid.</exception>
    public void Check(AlterConfigsRequest.AlterConfigsResource resource)
    {
        if (resource.ResourceType != (sbyte)ConfigResourceType.Broker || resource.Configs.Exists(entry => entry.Value is null))
            return;
        var proposed = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var entry in resource.Configs)
            proposed[entry.Name] = entry.Value!;
        Check(resource.ResourceName, proposed, [.. proposed.Keys.Union(Existing(resource.ResourceName).Keys)]);
    }

    /// <summary>Whether a config change targets this node and includes at least one listener-prefixed key.</summary>
    public bool ChangesOwnListener(string resourceName, IEnumerable<string> keys) =>
        resourceName == identity.NodeId.ToString(CultureInfo.InvariantCulture) && keys.Any(key => key.StartsWith("listener.name.", StringComparison.Ordinal));

    private void Check(string name, Dictionary<string, string> proposed, List<string> altered)
    {
        EnsureThisNode(name);
        var resolved = ResolvedValues.None;
        try
        {
            resolved = config.Current.ResolvedWith(proposed);
            config.Validate(proposed, altered, forThisBroker: name.Length > 0);
        }
        catch (ConfigException e)
        {
            throw new KafkaException(ErrorCode.InvalidRequest, resolved.Redact(e).Message);
        }
    }

    private void EnsureThisNode(string name)
    {
        if (name.Length == 0)
            return;
        if (!int.TryParse(name, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var id))
            throw new KafkaException(ErrorCode.InvalidRequest, $"Node id must be an integer, but it is: {name}");
        if (id != identity.NodeId)
            throw new KafkaException(ErrorCode.InvalidRequest, $"Unexpected broker id, expected {identity.NodeId}, but received {name}");
    }

    private IReadOnlyDictionary<string, string> Existing(string name) =>
        name.Length > 0 ? config.Current.DynamicBrokerProperties : config.Current.DynamicDefaultProperties;

    private static string Merge(string current, string operand, AlterOperation operation)
    {
        List<string> parts = [.. current.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];
        foreach (var value in operand.Split(',', StringSplitOptions.TrimEntries))
        {
            if (operation == AlterOperation.Subtract)
                parts.Remove(value);
            else if (!parts.Contains(value))
                parts.Add(value);
        }
        return string.Join(',', parts);
    }

    private enum AlterOperation : sbyte
    {
        Set = 0,
        Delete = 1,
        Append = 2,
        Subtract = 3,
    }
}
