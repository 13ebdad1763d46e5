package waverless;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** Compares frames with the bytes that the protobuf library creates, see sdk/golden. */
final class GoldenTests {
    private static final Map<String, Integer> KINDS = Map.ofEntries(
        Map.entry("hello", Kind.HELLO), Map.entry("get", Kind.GET), Map.entry("scan", Kind.SCAN),
        Map.entry("commit", Kind.COMMIT), Map.entry("lock", Kind.LOCK),
        Map.entry("unlock", Kind.UNLOCK), Map.entry("invoke", Kind.INVOKE),
        Map.entry("log", Kind.LOG), Map.entry("welcome", Kind.WELCOME), Map.entry("call", Kind.CALL),
        Map.entry("got", Kind.GOT), Map.entry("scanned", Kind.SCANNED),
        Map.entry("committed", Kind.COMMITTED), Map.entry("locked", Kind.LOCKED),
        Map.entry("unlocked", Kind.UNLOCKED), Map.entry("refusal", Kind.REFUSAL),
        Map.entry("drain", Kind.DRAIN), Map.entry("prepare", Kind.PREPARE),
        Map.entry("result", Kind.RESULT), Map.entry("cancel", Kind.CANCEL),
        Map.entry("ping", Kind.PING), Map.entry("pong", Kind.PONG),
        Map.entry("prepared", Kind.PREPARED), Map.entry("output", Kind.OUTPUT)
    );

    record Golden(Map<String, Object> frame, String bytes) {}

    void frames_are_read_as_protobuf_wrote_them() throws Exception {
        List<Golden> all = Json.readList(
            Files.readString(Path.of(System.getProperty("golden"))), Golden.class
        );
        Check.that(all.size() >= KINDS.size(), "there is a frame of each kind");
        for (Golden golden : all) {
            byte[] bytes = HexFormat.of().parseHex(golden.bytes());
            Frame frame = Frame.read(bytes);
            String id = (String) golden.frame().getOrDefault("id", "0");
            Check.equal(id, Long.toUnsignedString(frame.id()));
            for (String name : golden.frame().keySet()) {
                if (!name.equals("id")) {
                    Check.equal((int) KINDS.get(name), frame.kind());
                    compare(new Message(golden.frame().get(name)), frame, bytes);
                }
            }
        }
    }

    private static void compare(Message expected, Frame frame, byte[] bytes) throws WireException {
        switch (frame.kind()) {
            case Kind.CALL -> {
                Call call = Call.read(frame);
                Check.equal(expected.text("function"), call.function());
                Check.equal(expected.text("eventId"), call.eventId());
                Check.equal(expected.text("traceparent"), call.traceparent());
                Check.equal(expected.text("tracestate"), call.tracestate());
                Check.equal(expected.text("fairnessKey"), call.fairnessKey());
                Check.equal(expected.text("priority"), call.priority() == 0 ? "" : "" + call.priority());
                Check.equal(expected.number("revision"), call.revision());
                Check.equal(expected.number("timeoutMs"), call.timeoutMs());
                Check.equal(expected.number("trigger"), call.trigger().ordinal());
                Check.equal(expected.fields().containsKey("request"), call.request() != null);
                Check.equal(expected.fields().containsKey("timer"), call.timer() != null);
            }
            case Kind.RESULT -> {
                Result result = Result.read(frame.body());
                Check.equal(expected.bytes("body"), result.answer().body());
                Check.equal(expected.text("error"), result.error());
                ProtoWriter again = new ProtoWriter().number(1, frame.id());
                Check.equal(bytes, again.message(Kind.RESULT, result.write()).toByteArray());
            }
            case Kind.REFUSAL -> {
                Refusal refusal = Refusal.read(frame.body());
                Check.equal(expected.number("status"), refusal.status().ordinal());
                Check.equal(expected.text("error"), refusal.error());
            }
            case Kind.LOCKED -> {
                Check.equal(expected.number("token"), Replies.locked(frame.body())[1]);
            }
            default -> {
                while (frame.body().next()) {
                    Check.that(frame.body().field() > 0, "its fields can be skipped");
                }
            }
        }
    }

    /** A message in protobuf's JSON format, which omits fields that are 0 or empty. */
    private record Message(Map<?, ?> fields) {
        Message(Object fields) {
            this((Map<?, ?>) fields);
        }

        String text(String name) {
            Object value = fields.get(name);
            return value == null ? "" : value.toString();
        }

        long number(String name) {
            return fields.containsKey(name) ? Long.parseUnsignedLong(text(name)) : 0;
        }

        byte[] bytes(String name) {
            return Base64.getDecoder().decode(text(name));
        }
    }
}
