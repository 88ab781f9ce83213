using Barnabas.Client.Admin;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Sets and removes client quotas. They slow down the table writers, but must not affect replication or other clients.</summary>
internal sealed class QuotaChanger(OperationsTrial trial) : PeriodicAdmin(trial, "quotas")
{
    private static readonly (string? ClientId, string Quota, double Value)[] Quotas =
    [
        (TableWriter.ClientId, "producer_byte_rate", 1500),
        (TableWriter.ClientId, "request_percentage", 1),
        (null, "consumer_byte_rate", 4000),
        (null, "request_percentage", 5),
        (null, "controller_mutation_rate", 5),
    ];

    protected override Task SendAsync(AdminClient admin)
    {
        var (clientId, quota, limit) = Random.Pick(Quotas);
        double? value = Random.OneIn(4) ? null : limit;
        Log($"set {quota}={value} for client {clientId ?? "<default>"}");
        return admin.AlterClientQuotasAsync(new Dictionary<string, string?> { ["client-id"] = clientId }, new Dictionary<string, double?> { [quota] = value });
    }
}
