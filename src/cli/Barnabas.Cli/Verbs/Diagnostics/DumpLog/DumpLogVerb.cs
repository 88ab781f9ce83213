using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Diagnostics.DumpLog.Decoding;

namespace Barnabas.Cli.Verbs.Diagnostics.DumpLog;

/// <summary>kafka-dump-log: prints the contents of log, index and snapshot files.</summary>
internal sealed class DumpLogVerb : Verb
{
    public override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Shows the contents of log, index and snapshot files, to inspect segments that seem corrupt.");
        var print = parser.Flag("--print-data-log", "Print record contents. Implied by the decoder options.");
        var verify = parser.Flag("--verify-index-only", "Check the index files against the log without printing them.");
        var sanity = parser.Flag("--index-sanity-check", "Run only the sanity check that a broker uses at startup to decide whether to rebuild an index.");
        var files = parser.Value("--files", "REQUIRED: The files to show, separated by commas.", metavar: "FILE");
        var maxMessage = parser.Value("--max-message-size", "Size of the largest message.", defaultValue: "5242880", metavar: "N");
        var maxBytes = parser.Value("--max-bytes", "The maximum number of bytes to read from each log file.", defaultValue: "2147483647", metavar: "N");
        var deep = parser.Flag("--deep-iteration", "Also show the records within batches. Implied by print-data-log.");
        var value = parser.OptionalValue("--value-decoder-class", "Decoder of values.", defaultValue: NamedDecoder.DefaultClass, metavar: "VALUE");
        var key = parser.OptionalValue("--key-decoder-class", "Decoder of keys.", defaultValue: NamedDecoder.DefaultClass, metavar: "VALUE");
        var offsets = parser.Flag("--offsets-decoder", "Decode __consumer_offsets records.");
        var transactions = parser.Flag("--transaction-log-decoder", "Decode __transaction_state records.");
        var metadata = parser.Flag("--cluster-metadata-decoder", "Decode cluster metadata records.");
        var remote = parser.Flag("--remote-log-metadata-decoder", "Decode remote log metadata records.");
        var share = parser.Flag("--share-group-state-decoder", "Decode __share_group_state records.");
        var skip = parser.Flag("--skip-record-metadata", "Print only record contents, without metadata or control records.");
        var options = parser.ParseOrHelp(arguments);
        options.Require(files);
        IRecordDecoder decoder =
            options.Has(offsets) ? new OffsetsDecoder()
            : options.Has(transactions) ? new TransactionLogDecoder()
            : options.Has(metadata) ? new MetadataDecoder()
            : options.Has(remote) ? new RemoteLogMetadataDecoder()
            : options.Has(share) ? new ShareGroupStateDecoder()
            : new NamedDecoder(options.Required(key), options.Required(value));
        var contents =
            options.Has(print)
            || options.Has(offsets)
            || options.Has(transactions)
            || options.Has(metadata)
            || options.Has(remote)
            || options.Has(share)
            || options.Has(value)
            || options.Has(key);
        Dump(
            context,
            options.Required(files).Split(','),
            new DumpLogOptions
            {
                PrintsContents = contents,
                PrintsRecords = contents || options.Has(deep),
                SkipsRecordMetadata = options.Has(skip),
                VerifiesIndexOnly = options.Has(verify),
                ChecksIndexSanityOnly = options.Has(sanity),
                MaxBytes = options.IntOf(maxBytes),
                MaxMessageSizeInBytes = options.IntOf(maxMessage),
                Decoder = decoder,
            }
        );
        return Task.FromResult(0);
    }

    private static void Dump(VerbContext context, IEnumerable<string> files, DumpLogOptions options)
    {
        var findings = new DumpFindings();
        foreach (var file in files)
        {
            context.Out.WriteLine($"Dumping {file}");
            if (!File.Exists(file))
                throw new VerbException($"{file} (No such file or directory)");
            switch (Path.GetExtension(file))
            {
                case ".log" or ".checkpoint":
                    new LogDumper(context.Out, options, findings).Dump(file);
                    break;
                case ".index":
                    new OffsetIndexDumper(context.Out, options, findings).Dump(file);
                    break;
                case ".timeindex":
                    new TimeIndexDumper(context.Out, options, findings).Dump(file);
                    break;
                case ".snapshot":
                    SnapshotDumper.DumpProducers(file, context.Out, context.Error);
                    break;
                case ".txnindex":
                    SnapshotDumper.DumpAbortedTransactions(file, context.Out);
                    break;
                default:
                    context.Out.Flush();
                    context.Error.WriteLine($"Ignoring unknown file {file}");
                    break;
            }
        }

        context.Out.Flush();
        findings.Print(context.Error);
    }
}
