using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Admin;

public sealed partial class AdminClient
{
    /// <summary>Creates a delegation token (KIP-48). Its id and HMAC serve as SCRAM credentials for its owner.</summary>
    /// <param name="owner">The token owner, or null for the caller.</param>
    /// <param name="renewers">The principals that may renew the token, in addition to its owner.</param>
    /// <param name="maxLifetimeMs">The maximum lifetime in milliseconds, or -1 for the cluster's maximum.</param>
    /// <param name="timeout">The overall timeout, including retries.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="KafkaException">DELEGATION_TOKEN_AUTH_DISABLED, DELEGATION_TOKEN_REQUEST_NOT_ALLOWED and others.</exception>
    public Task<DelegationToken> CreateDelegationTokenAsync(
        KafkaPrincipal? owner,
        IReadOnlyList<KafkaPrincipal> renewers,
        long maxLifetimeMs = -1,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        renewers = Arguments.Copy(renewers);
        return RunAsync(
            "createDelegationToken",
            timeout,
            async token =>
            {
                var request = new CreateDelegationTokenRequest { MaxLifetimeMs = maxLifetimeMs };
                if (owner is not null)
                    (request.OwnerPrincipalType, request.OwnerPrincipalName) = (owner.Type, owner.Name);
                foreach (var renewer in renewers)
                    request.Renewers.Add(new() { PrincipalType = renewer.Type, PrincipalName = renewer.Name });
                var response = await SendToControllerAsync(request, token);
                if (response.ErrorCode != ErrorCode.None)
                    throw response.ErrorCode.ToException();
                return new DelegationToken(
                    response.TokenId,
                    response.Hmac.ToArray(),
                    new(response.PrincipalType, response.PrincipalName),
                    new(response.TokenRequesterPrincipalType, response.TokenRequesterPrincipalName),
                    renewers,
                    response.IssueTimestampMs,
                    response.ExpiryTimestampMs,
                    response.MaxTimestampMs
                );
            },
            cancellationToken
        );
    }

    /// <summary>Renews a delegation token.</summary>
    /// <returns>The new expiry time, in Unix epoch milliseconds.</returns>
    public Task<long> RenewDelegationTokenAsync(
        ReadOnlyMemory<byte> hmac,
        long periodMs = -1,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) =>
        RunAsync(
            "renewDelegationToken",
            timeout,
            async token =>
            {
                var response = await SendToControllerAsync(new RenewDelegationTokenRequest { Hmac = hmac, RenewPeriodMs = periodMs }, token);
                return response.ErrorCode == ErrorCode.None ? response.ExpiryTimestampMs : throw response.ErrorCode.ToException();
            },
            cancellationToken
        );

    /// <summary>Expires a delegation token after the given period, or immediately if the period is negative.</summary>
    /// <returns>The expiry time, in Unix epoch milliseconds.</returns>
    public Task<long> ExpireDelegationTokenAsync(
        ReadOnlyMemory<byte> hmac,
        long periodMs = -1,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) =>
        RunAsync(
            "expireDelegationToken",
            timeout,
            async token =>
            {
                var response = await SendToControllerAsync(new ExpireDelegationTokenRequest { Hmac = hmac, ExpiryTimePeriodMs = periodMs }, token);
                return response.ErrorCode == ErrorCode.None ? response.ExpiryTimestampMs : throw response.ErrorCode.ToException();
            },
            cancellationToken
        );

    /// <summary>Describes the delegation tokens of the given owners, or all tokens visible to the caller.</summary>
    public Task<IReadOnlyList<DelegationToken>> DescribeDelegationTokensAsync(
        IReadOnlyList<KafkaPrincipal>? owners = null,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        owners = Arguments.Copy(owners);
        return RunAsync<IReadOnlyList<DelegationToken>>(
            "describeDelegationToken",
            timeout,
            async token =>
            {
                var request = new DescribeDelegationTokenRequest
                {
                    Owners = owners is null
                        ? null
                        :
                        [
                            .. owners.Select(owner => new DescribeDelegationTokenRequest.DescribeDelegationTokenOwner
                            {
                                PrincipalType = owner.Type,
                                PrincipalName = owner.Name,
                            }),
                        ],
                };
                var response = await SendToAnyAsync(request, token);
                if (response.ErrorCode != ErrorCode.None)
                    throw response.ErrorCode.ToException();
                return response.Tokens.ConvertAll(found => new DelegationToken(
                    found.TokenId,
                    found.Hmac.ToArray(),
                    new(found.PrincipalType, found.PrincipalName),
                    new(found.TokenRequesterPrincipalType, found.TokenRequesterPrincipalName),
                    found.Renewers.ConvertAll(renewer => new KafkaPrincipal(renewer.PrincipalType, renewer.PrincipalName)),
                    found.IssueTimestamp,
                    found.ExpiryTimestamp,
                    found.MaxTimestamp
                ));
            },
            cancellationToken
        );
    }
}
