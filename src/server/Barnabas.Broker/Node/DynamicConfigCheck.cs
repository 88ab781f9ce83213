using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Security;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Node;

/// <summary>
/// Fails startup if a node cannot apply a stored dynamic security setting, or if a broker cannot resolve a variable in any stored setting. Falling back to
/// the static value could admit removed users and CAs, or delete records early. A dedicated controller starts before it has metadata, so it installs the
/// check as a metadata publisher.
/// </summary>
internal sealed class DynamicConfigCheck(NodeCore core, ListenerSet listeners) : IMetadataPublisher
{
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasRun;

    /// <summary>Completes if the first metadata image fails the check.</summary>
    public Task<Exception> Failed => _failed.Task.Joined();

    /// <exception cref="ConfigException">A dynamic setting is not in effect, and the operator has not accepted that.</exception>
    public static void Run(NodeCore core, ListenerSet listeners)
    {
        if (FindError(core, listeners) is { } error)
            throw error;
    }

    public void OnMetadataUpdate(MetadataDelta delta, MetadataImage image)
    {
        if (_hasRun)
            return;
        _hasRun = true;
        if (FindError(core, listeners) is { } error)
            _failed.SetResult(error);
    }

    private static ConfigException? FindError(NodeCore core, ListenerSet listeners)
    {
        var (accepted, current) = (core.Config.GetList(PasswordPlaceholders.UncheckedKeys), core.DynamicConfig.Current);
        var unresolved = current.VariableErrors.Where(error => current.IsBroker || DynamicConfigRules.IsSecurityKey(current, error.Key));
        var invalid = current
            .InvalidSettings.Where(error => DynamicConfigRules.IsSecurityKey(current, error.Key))
            .Select(error => KeyValuePair.Create(error.Key, IneffectiveSetting.ReasonOf(error.Value)));
        var errors = unresolved.Concat(invalid).Concat(listeners.ChangeErrors);
        if (errors.FirstOrDefault(error => !accepted.Contains(error.Key)) is not { Key: { } name, Value: var reason })
            return null;
        return new ConfigException(
            $"The dynamic configuration {name} in the cluster metadata cannot be applied: {reason.TrimEnd('.')}. "
                + $"Restore the file or variable, or set {PasswordPlaceholders.UncheckedKeys}={string.Join(',', accepted.Append(name))} "
                + "to start with the static configuration in its place, and then correct it with kafka-configs.sh"
        );
    }
}
