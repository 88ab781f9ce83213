namespace Barnabas.Protocol.Acls;

/// <summary>An identity, consisting of a type and a name. The type is <c>User</c> unless a token or tool specifies another.</summary>
/// <param name="Type">The type.</param>
/// <param name="Name">The name.</param>
public sealed record KafkaPrincipal(string Type, string Name)
{
    /// <summary>The type of all principals that listeners create.</summary>
    public const string UserType = "User";

    /// <summary>The principal of an unauthenticated client.</summary>
    public static KafkaPrincipal Anonymous { get; } = new(UserType, "ANONYMOUS");

    /// <summary>Creates a user principal.</summary>
    public static KafkaPrincipal User(string name) => new(UserType, name);

    /// <summary>Reads <c>type:name</c>; the name may have colons.</summary>
    /// <returns>Null if the type or name is missing.</returns>
    public static KafkaPrincipal? TryParse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        return colon > 0 && colon < text.Length - 1 ? new KafkaPrincipal(text[..colon], text[(colon + 1)..]) : null;
    }

    /// <summary>Formats the principal, for example <c>User:alice</c>.</summary>
    public override string ToString() => $"{Type}:{Name}";
}
