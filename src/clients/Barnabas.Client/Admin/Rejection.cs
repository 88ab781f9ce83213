using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Client.Admin;

/// <summary>The kind of a <see cref="Rejection"/>. The values are sent in responses.</summary>
internal enum RejectionKind : byte
{
    Write = 0,
    Join = 1,

    /// <summary>The authorizer denied an operation of a producer or consumer.</summary>
    Denial = 2,

    /// <summary>A SASL login or a TLS handshake failed.</summary>
    Login = 3,

    /// <summary>The client's <c>security.protocol</c> is not that of the listener.</summary>
    ProtocolMismatch = 4,
}

/// <summary>A request that a broker rejected recently.</summary>
/// <param name="Kind">The kind of request.</param>
/// <param name="Type">The type of the resource: a topic, a group, or the cluster for a connection.</param>
/// <param name="Name">The name of the topic, group or listener.</param>
/// <param name="Error">The error code of the response.</param>
/// <param name="Client">The client ID, principal and address.</param>
/// <param name="Detail">The error message or, for a denial, the operation.</param>
/// <param name="Remedy">The broker's advice. Empty for a denial.</param>
/// <param name="AgeMs">The time since the broker recorded it. Repetitions are recorded at most once per minute.</param>
internal sealed record Rejection(
    RejectionKind Kind,
    ResourceType Type,
    string Name,
    ErrorCode Error,
    string Client,
    string Detail,
    string Remedy,
    long AgeMs = 0
)
{
    /// <summary>Replaces the text that identifies a client of another principal.</summary>
    public const string Hidden = "(hidden without Alter on the cluster)";

    public static Rejection Read(BinaryReader reader) =>
        new(
            (RejectionKind)reader.ReadByte(),
            (ResourceType)reader.ReadSByte(),
            reader.ReadString(),
            (ErrorCode)reader.ReadInt16(),
            reader.ReadString(),
            reader.ReadString(),
            reader.ReadString(),
            reader.ReadInt64()
        );

    public void Write(BinaryWriter writer)
    {
        writer.Write((byte)Kind);
        writer.Write((sbyte)Type);
        writer.Write(Name);
        writer.Write((short)Error);
        writer.Write(Client);
        writer.Write(Detail);
        writer.Write(Remedy);
        writer.Write(AgeMs);
    }
}
