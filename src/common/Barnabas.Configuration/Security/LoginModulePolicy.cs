using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration.Security;

/// <summary>The operator's restriction of SASL login modules. As in Apache Kafka, the allow list takes precedence over the deny list.</summary>
/// <param name="Allowed">The class names to allow, separated by commas, or null to allow all that are not disallowed.</param>
/// <param name="Disallowed">The class names to reject, separated by commas, or null.</param>
internal sealed record LoginModulePolicy(string? Allowed, string? Disallowed)
{
    private const string AllowedProperty = "org.apache.kafka.allowed.login.modules";
    private const string DisallowedProperty = "org.apache.kafka.disallowed.login.modules";

    public static LoginModulePolicy OfProcess => new(AppContext.GetData(AllowedProperty) as string, AppContext.GetData(DisallowedProperty) as string);

    /// <exception cref="ConfigException">The module is a SASL login module that the policy excludes.</exception>
    public void Check(JaasEntry entry)
    {
        // No other module is ever run for SASL, and the policy does not cover the module of Connect's REST API.
        if (!LoginModules.IsKnown(entry))
            return;
        var isAllowed = Allowed is null
            ? !ConfigValue.SplitList(Disallowed ?? "").Contains(entry.Module)
            : ConfigValue.SplitList(Allowed).Contains(entry.Module);
        if (!isAllowed)
        {
            throw new ConfigException(
                $"{entry.Module} is not allowed. Update System property '{(Allowed is null ? DisallowedProperty : AllowedProperty)}' to allow it"
            );
        }
    }
}
