namespace Barnabas.Configuration;

/// <summary>How likely users are to need to set a key.</summary>
public enum ConfigImportance
{
    /// <summary>Most users should review this setting.</summary>
    High,

    /// <summary>Some users need to change this setting.</summary>
    Medium,

    /// <summary>Users rarely need to change this setting.</summary>
    Low,
}
