namespace Barnabas.Configuration;

/// <summary>The type of a configuration value; the numbers are those of the DescribeConfigs response (KIP-569).</summary>
public enum ConfigType
{
    /// <summary>The key has no definition.</summary>
    Unknown = 0,

    /// <summary><c>true</c> or <c>false</c>, case-insensitive.</summary>
    Boolean = 1,

    /// <summary>A string, with surrounding whitespace trimmed.</summary>
    String = 2,

    /// <summary>32-bit integer.</summary>
    Int = 3,

    /// <summary>16-bit integer.</summary>
    Short = 4,

    /// <summary>64-bit integer.</summary>
    Long = 5,

    /// <summary>64-bit floating point number.</summary>
    Double = 6,

    /// <summary>Values separated by commas.</summary>
    List = 7,

    /// <summary>A class name or alias.</summary>
    Class = 8,

    /// <summary>A sensitive string that is never displayed.</summary>
    Password = 9,
}
