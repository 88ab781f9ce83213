using Barnabas.Protocol.Acls;

namespace Barnabas.Client.Admin;

/// <summary>A delegation token. Times are in Unix epoch milliseconds.</summary>
/// <param name="TokenId">The token id, used as the SCRAM user name.</param>
/// <param name="Hmac">The HMAC. Its Base64 form is the SCRAM password.</param>
/// <param name="Owner">The principal that the token authenticates as.</param>
/// <param name="Requester">The principal that requested the token.</param>
/// <param name="Renewers">The principals that may renew the token.</param>
/// <param name="IssueTimestampMs">The issue time.</param>
/// <param name="ExpiryTimestampMs">The expiry time, unless the token is renewed.</param>
/// <param name="MaxTimestampMs">The time beyond which the token cannot be renewed.</param>
public sealed record DelegationToken(
    string TokenId,
    ReadOnlyMemory<byte> Hmac,
    KafkaPrincipal Owner,
    KafkaPrincipal Requester,
    IReadOnlyList<KafkaPrincipal> Renewers,
    long IssueTimestampMs,
    long ExpiryTimestampMs,
    long MaxTimestampMs
)
{
    /// <summary>Returns only the token id, because the HMAC is secret.</summary>
    public override string ToString() => TokenId;
}
