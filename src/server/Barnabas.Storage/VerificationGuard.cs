namespace Barnabas.Storage;

/// <summary>
/// A token for one verification of a producer's transaction with its coordinator (KIP-890). The log issues it before the verification and checks it on append.
/// A marker written in between invalidates it. Compared by reference.
/// </summary>
public sealed class VerificationGuard
{
    /// <summary>The guard of a write that needs no verification. It stays valid if verification is enabled before the append.</summary>
    internal static VerificationGuard Skipped { get; } = new();
}

/// <summary>The transaction context of an append.</summary>
/// <param name="Guard">
/// The guard from <see cref="UnifiedLog.MaybeStartTransactionVerification"/>, or null if the transaction is already ongoing in this partition.
/// </param>
/// <param name="TransactionVersion">The transaction version of a marker. Version 2 and later bump the epoch for each transaction.</param>
public readonly record struct TransactionAppend(VerificationGuard? Guard, short TransactionVersion = 0);
