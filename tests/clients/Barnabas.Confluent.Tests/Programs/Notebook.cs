using System.Collections;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Programs;

// Typical Confluent.Kafka programs. They are compiled against both Confluent.Kafka and Barnabas.Confluent and must produce the same output.

/// <summary>Records a program's results, or the type and code of its exceptions. Error messages are omitted because they differ between the packages.</summary>
internal sealed class Notebook(TextWriter output)
{
    public void Note(string title, Func<object?> result)
    {
        string text;
        try
        {
            text = Text(result());
        }
        catch (Exception error)
        {
            text = Describe(error is AggregateException { InnerException: { } inner } ? inner : error);
        }
        output.WriteLine($"{title}: {text}");
    }

    public void Note(string title, Action call) => Note(title, () =>
        {
            call();
            return "done";
        });

    public static string Text(object? value) =>
        value switch
        {
            null => "null",
            string text => text,
            IEnumerable all => $"[{string.Join(", ", all.Cast<object?>().Select(Text))}]",
            _ => value.ToString()!,
        };

    public static string Text<TKey, TValue>(ConsumeResult<TKey, TValue>? result) =>
        result switch
        {
            null => "nothing",
            { IsPartitionEOF: true } => $"{result.TopicPartitionOffset} is the end",
            _ => $"{result.TopicPartitionOffset} {Text(result.Message.Key)}={Text(result.Message.Value)} {result.Message.Timestamp.Type}"
                + string.Concat(result.Message.Headers?.Select(header => $" {header.Key}:{header.GetValueBytes()?.Length}") ?? []),
        };

    private static string Describe(Exception error) =>
        error switch
        {
            CreateTopicsException topics => $"CreateTopicsException {Text(topics.Results.Select(result => $"{result.Topic} {result.Error.Code}"))}",
            DeleteTopicsException topics => $"DeleteTopicsException {Text(topics.Results.Select(result => $"{result.Topic} {result.Error.Code}"))}",
            DeleteGroupsException groups => $"DeleteGroupsException {Text(groups.Results.Select(result => $"{result.Group} {result.Error.Code}"))}",
            DescribeConfigsException configs =>
                $"DescribeConfigsException {Text(configs.Results.Select(result => $"{result.ConfigResource} {result.Error.Code}"))}",
            ConsumeException consume =>
                $"ConsumeException {consume.Error.Code}{(consume.InnerException is null ? "" : $" {consume.ConsumerRecord.Message.Value.Length}")}",
            KafkaException kafka => $"{error.GetType().Name} {kafka.Error.Code}{(kafka.Error.IsFatal ? " fatal" : "")}",
            _ => error.GetType().Name,
        };
}
