namespace Barnabas.Storage.Producers;

/// <summary>Broker-wide settings of producer state.</summary>
/// <param name="ProducerIdExpirationMs"><c>producer.id.expiration.ms</c>: the idle time after which a producer id expires.</param>
/// <param name="VerifiesTransactions">
/// <c>transaction.partition.verification.enable</c>: whether a transaction's first batch is rejected unless it has the <see cref="VerificationGuard"/> of a
/// successful verification with the transaction coordinator.
/// </param>
public sealed record ProducerStateOptions(long ProducerIdExpirationMs = 86_400_000, bool VerifiesTransactions = false);
