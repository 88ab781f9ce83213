namespace Confluent.Kafka;

/// <summary>Names of the properties that are specific to the .NET client.</summary>
public static class ConfigPropertyNames
{
    /// <summary>See <see cref="Config.CancellationDelayMaxMs"/>.</summary>
    public const string CancellationDelayMaxMs = "dotnet.cancellation.delay.max.ms";

    /// <summary>Producer property names.</summary>
    public static class Producer
    {
        /// <summary>See <see cref="ProducerConfig.EnableBackgroundPoll"/>.</summary>
        public const string EnableBackgroundPoll = "dotnet.producer.enable.background.poll";

        /// <summary>See <see cref="ProducerConfig.EnableDeliveryReports"/>.</summary>
        public const string EnableDeliveryReports = "dotnet.producer.enable.delivery.reports";

        /// <summary>See <see cref="ProducerConfig.DeliveryReportFields"/>.</summary>
        public const string DeliveryReportFields = "dotnet.producer.delivery.report.fields";
    }

    /// <summary>Consumer property names.</summary>
    public static class Consumer
    {
        /// <summary>See <see cref="ConsumerConfig.ConsumeResultFields"/>.</summary>
        public const string ConsumeResultFields = "dotnet.consumer.consume.result.fields";
    }
}
