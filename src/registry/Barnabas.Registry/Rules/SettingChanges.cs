using Barnabas.Registry.State;
using Barnabas.Schemas;

namespace Barnabas.Registry.Rules;

/// <summary>Decides changes of a scope's configuration and mode. A delete returns the previous value. No I/O.</summary>
internal static class SettingChanges
{
    public static Change<SubjectConfig> UpdateConfig(RegistryState state, string scope, SubjectConfig update, List<string> cleared)
    {
        if (update == new SubjectConfig() && cleared is [])
            throw RegistryException.InvalidConfig("The request has no supported setting, such as 'compatibility', 'normalize' or 'validateNewSchemas'.");
        if (update.Level is { } level && !CompatibilityLevels.All.Contains(level))
            throw RegistryException.InvalidConfig($"Invalid compatibility level. Set 'compatibility' to one of {string.Join(", ", CompatibilityLevels.All)}.");
        if (update.Policy is not (null or "STRICT" or "LENIENT"))
            throw RegistryException.InvalidConfig("Invalid compatibility policy. Valid values are STRICT and LENIENT.");
        SubjectNames.Validate(scope);
        state.RequireWritable(scope);
        var old = state.OwnConfig(scope);
        var merged = update.Or(old?.Without(cleared));
        var stored = merged == new SubjectConfig() ? null : merged;
        return new(update, stored == old ? [] : [new ConfigRecord(scope, stored)]);
    }

    public static Change<SubjectConfig> DeleteConfig(RegistryState state, string scope)
    {
        state.RequireWritable(scope);
        if (scope != RegistryState.Global && state.OwnConfig(scope) is null)
            throw RegistryException.SubjectNotFound(scope);
        return new(state.ConfigOf(scope), [new ConfigRecord(scope, null)]);
    }

    public static Change<string> SetMode(RegistryState state, string scope, string mode, bool force)
    {
        SubjectNames.Validate(scope);
        if (mode == Modes.Import && !force && state.ModeOf(scope) != mode && state.Schemas.SubjectsInScope(scope, includeDeleted: false).Count > 0)
            throw RegistryException.NotPermitted("Cannot import, because subjects exist. Add force=true to import anyway.");
        return new(mode, state.OwnMode(scope) == mode ? [] : [new ModeRecord(scope, mode)]);
    }

    public static Change<string> DeleteMode(RegistryState state, string scope) =>
        new(
            state.OwnMode(scope) ?? (scope == RegistryState.Global ? state.ModeOf(scope) : throw RegistryException.SubjectNotFound(scope)),
            [new ModeRecord(scope, null)]
        );
}
