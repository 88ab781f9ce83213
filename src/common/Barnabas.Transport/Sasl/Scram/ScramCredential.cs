namespace Barnabas.Transport.Sasl.Scram;

/// <summary>A stored SCRAM credential. It holds secrets, so its string form is redacted.</summary>
/// <param name="Salt">The salt.</param>
/// <param name="StoredKey">The hash of the client's key.</param>
/// <param name="ServerKey">The server's key.</param>
/// <param name="Iterations">The iteration count.</param>
/// <param name="TokenOwner">The owner of a delegation token; otherwise null.</param>
/// <param name="ExpiresAt">The expiry time of a delegation token; otherwise null.</param>
public sealed record ScramCredential(
    ReadOnlyMemory<byte> Salt,
    ReadOnlyMemory<byte> StoredKey,
    ReadOnlyMemory<byte> ServerKey,
    int Iterations,
    string? TokenOwner = null,
    DateTimeOffset? ExpiresAt = null
)
{
    /// <summary>Returns a placeholder that reveals no secrets.</summary>
    public override string ToString() => "[hidden]";
}
