using System.Text;
using System.Text.Unicode;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Clients.SchemaTools;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Server.Jvm;
using Microsoft.Extensions.Logging;
using ByteProducer = Barnabas.Client.Producer.Producer<System.ReadOnlyMemory<byte>?, System.ReadOnlyMemory<byte>?>;
using ByteRecord = Barnabas.Client.Producer.ProducerRecord<System.ReadOnlyMemory<byte>?, System.ReadOnlyMemory<byte>?>;

namespace Barnabas.Cli.Verbs.Clients.ConsoleProducer;

/// <summary>
/// kafka-console-producer: sends each line of standard input as a record. Bytes are unchanged unless the input starts with a byte order mark.
/// </summary>
/// <param name="tool">The format of kafka-avro-console-producer or one of its siblings, which encode each line with a schema.</param>
internal sealed class ConsoleProducerVerb(SchemaTool? tool = null) : Verb
{
    private readonly ConsoleProducerOptions _all = new(tool);

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _all.Parser.ParseOrHelp(arguments);
        _all.Check(options, tool is null ? context.Out : context.Error);
        var properties = new ToolProperties(_all.ReaderProperties(options));
        using var encoder = _all.Format(options) is { } format
            ? new SchemaLineEncoder(format.Type, _all.Topic(options), properties, _all.ClientFile(options))
            : null;
        var reader = new LineRecordReader(properties);
        if (reader.Warning is { } warning)
            context.Error.WriteLine($"WARN {warning}");
        if (encoder is not null)
            await encoder.LoadAsync(context.Stop);
        var environment = ToolEnvironment.Of(context);
        var producerOptions = ProducerOptions.Parse(LoginFile.Complete(_all.ProducerProperties(options)));
        // On close, wait long enough for every record to be delivered or reported as failed.
        producerOptions = producerOptions with { CloseTimeout = producerOptions.DeliveryTimeout + producerOptions.RequestTimeout };
        var errors = new DeliveryErrors(environment.LoggerFactory.CreateLogger("org.apache.kafka.tools.ConsoleProducer"), _all.Topic(options));
        await ToolClients.RequireAddressAsync(producerOptions, context.Stop);
        await using (var producer = new ByteProducer(producerOptions, Serializers.Memory, Serializers.Memory, environment))
        {
            var feed = new Feed(context, producer, errors, _all.Topic(options));
            try
            {
                await feed.RunAsync(reader, encoder, _all.IsSync(options));
            }
            catch (DecoderFallbackException error)
            {
                throw new VerbException(
                    $"The input is not valid in the encoding of its byte order mark. Reading stopped after {reader.LineNumber} lines.",
                    error
                );
            }
        }

        return errors.Count == 0 ? 0 : 1;
    }

    private sealed class Feed(VerbContext context, ByteProducer producer, DeliveryErrors errors, string topic)
    {
        private readonly bool _prompts = context.IsTerminal && !Console.IsInputRedirected;
        private bool _isChecked;

        public async Task RunAsync(LineRecordReader reader, SchemaLineEncoder? encoder, bool isSync)
        {
            Prompt();
            var lines = new LineSplitter(await MarkedInput.OpenAsync(context.Input, context.Stop));
            var isOpen = true;
            while (isOpen)
            {
                isOpen = await lines.FillAsync(context.Stop);
                while (lines.TryTake(out var line))
                {
                    if (encoder is not null && line.Span.Trim(" \t"u8).IsEmpty)
                    {
                        reader.Skip();
                        Prompt();
                        continue;
                    }

                    if (encoder is null)
                        WarnOfBytes(line.Span);
                    var fields = reader.Read(line);
                    if (encoder is not null)
                        fields = await encoder.EncodeAsync(fields, reader.LineNumber, context.Stop);
                    var record = new ByteRecord(topic, fields.Key, fields.Value) { Headers = fields.Headers };
                    if (isSync)
                        await SendAndWaitAsync(record);
                    else if (!TrySend(record, fields))
                        await SendAsync(record, fields);
                    Prompt();
                }
            }
        }

        private bool TrySend(in ByteRecord record, in LineRecord fields)
        {
            try
            {
                return producer.TryEnqueue(record, errors);
            }
            catch (KafkaException error)
            {
                errors.Add(error, fields);
                return true;
            }
        }

        private async Task SendAsync(ByteRecord record, LineRecord fields)
        {
            try
            {
                await producer.EnqueueAsync(record, errors, cancellationToken: context.Stop);
            }
            catch (KafkaException error)
            {
                errors.Add(error, fields);
            }
        }

        private async Task SendAndWaitAsync(ByteRecord record)
        {
            var delivered = producer.ProduceAsync(record, context.Stop);
            // Skip the linger: no other record is sent until this one is acknowledged.
            await producer.FlushAsync(context.Stop);
            await delivered;
        }

        // Warn only once, because binary input may be intentional.
        private void WarnOfBytes(ReadOnlySpan<byte> line)
        {
            if (_isChecked || (Utf8.IsValid(line) && !line.Contains((byte)0)))
                return;
            _isChecked = true;
            context.Error.WriteLine(
                line.Contains((byte)0)
                    ? "WARN The input contains NUL bytes and may be UTF-16 without a byte-order mark. The bytes are sent unchanged."
                    : "WARN The input is not UTF-8. The bytes are sent unchanged, so consumers that expect UTF-8 will decode them incorrectly."
            );
        }

        private void Prompt()
        {
            if (!_prompts)
                return;
            context.Out.Write('>');
            context.Out.Flush();
        }
    }
}
