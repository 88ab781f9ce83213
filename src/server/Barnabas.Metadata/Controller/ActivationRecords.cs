using Barnabas.Metadata.Bootstrap;
using Barnabas.Metadata.Image;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>Generates the records that a controller writes when it becomes active.</summary>
internal static class ActivationRecords
{
    private const string TransactionName = "Bootstrap records";

    /// <summary>
    /// Generates the bootstrap records for an empty log, and aborts any transaction that the previous controller left open. If the metadata.version supports
    /// transactions (KIP-868), the bootstrap records are written atomically in one.
    /// </summary>
    /// <param name="bootstrap">The bootstrap records.</param>
    /// <param name="isLogEmpty">True when no metadata record was ever written.</param>
    /// <param name="openTransactionOffset">The start offset of the open transaction, or null.</param>
    /// <param name="metadataVersion">The current metadata.version, or 0 if none has been written.</param>
    /// <param name="minIsr">min.insync.replicas of this node.</param>
    internal static IReadOnlyList<VersionedRecord> Generate(
        BootstrapMetadata bootstrap,
        bool isLogEmpty,
        long? openTransactionOffset,
        short metadataVersion,
        string minIsr
    )
    {
        var records = new RecordList();
        if (isLogEmpty)
        {
            bootstrap.EnsureSupported();
            var transactions = MetadataRules.Transactions(bootstrap.MetadataVersion);
            if (openTransactionOffset is not null)
            {
                if (!transactions)
                {
                    throw new InvalidDataException(
                        $"Detected partial bootstrap records transaction at {openTransactionOffset}, but the metadata.version "
                            + $"{bootstrap.MetadataVersion} does not support transactions. Cannot continue."
                    );
                }
                records.Add(new AbortTransactionRecord { Reason = "Controller failover" });
            }
            if (transactions)
                records.Add(new BeginTransactionRecord { Name = TransactionName });
            records.AddRange(bootstrap.Records);
            if (bootstrap.FeatureLevel(FeatureControlManager.ElrVersion) > 0)
            {
                records.Add(
                    new ConfigRecord
                    {
                        ResourceType = (sbyte)ConfigResourceType.Broker,
                        ResourceName = "",
                        Name = "min.insync.replicas",
                        Value = minIsr,
                    }
                );
            }
            if (transactions)
                records.Add(new EndTransactionRecord());
        }
        else if (openTransactionOffset is not null)
        {
            if (!MetadataRules.Transactions(metadataVersion))
            {
                throw new InvalidDataException(
                    $"Detected in-progress transaction at offset {openTransactionOffset}, but the metadata.version "
                        + $"{metadataVersion} does not support transactions. Cannot continue."
                );
            }
            records.Add(new AbortTransactionRecord { Reason = "Controller failover" });
        }
        return records.Records;
    }
}
