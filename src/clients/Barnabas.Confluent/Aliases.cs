// Aliases for Barnabas types whose names collide with Confluent.Kafka types.
global using BarnabasErrorCode = Barnabas.Protocol.ErrorCode;
global using BarnabasException = Barnabas.Protocol.KafkaException;
global using BarnabasPartition = Barnabas.Protocol.TopicPartition;
