import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends 100 keys with Kafka's own client, in each compression, between aborted transactions. */
public class JavaProducer {
  public static void main(String[] args) {
    String address = args[0], topic = args[1];
    String[] codecs = {"none", "gzip", "snappy", "lz4", "zstd"};
    abort(address, topic);
    for (int codec = 0; codec < codecs.length; codec++) {
      try (var producer = open(address, "compression.type", codecs[codec])) {
        for (int at = codec; at < 100; at += codecs.length) {
          producer.send(new ProducerRecord<>(topic, "k\u00e9y-" + at, codecs[codec]));
        }
      }
    }
    abort(address, topic);
  }

  static void abort(String address, String topic) {
    try (var producer = open(address, "transactional.id", "test")) {
      producer.initTransactions();
      producer.beginTransaction();
      for (int at = 0; at < 20; at++) {
        producer.send(new ProducerRecord<>(topic, "k\u00e9y-" + at, "aborted"));
      }
      producer.flush();
      producer.abortTransaction();
    }
  }

  static KafkaProducer<String, String> open(String address, String option, String value) {
    Map<String, Object> options = Map.of("bootstrap.servers", address, option, value);
    return new KafkaProducer<>(options, new StringSerializer(), new StringSerializer());
  }
}
