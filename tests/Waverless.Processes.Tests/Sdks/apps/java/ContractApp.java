import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import waverless.Answer;
import waverless.BadPayloadException;
import waverless.Batch;
import waverless.CommitResult;
import waverless.Entry;
import waverless.Function;
import waverless.FunctionContext;
import waverless.Message;
import waverless.Request;
import waverless.RetryLaterException;
import waverless.Scan;
import waverless.Waverless;

/** Functions for SdkContract, which match those in tests/Waverless.FunctionProcess. */
public final class ContractApp {
    /** An exception without a serialVersionUID, like most exceptions of apps. */
    private static final class OutOfInk extends RuntimeException {
        OutOfInk(String text) {
            super(text);
        }
    }

    /** Serves the functions until the node stops the process. */
    public static void main(String[] arguments) throws IOException {
        Waverless.app().functions(new ContractApp()).start();
    }

    @Function
    List<List<Object>> words(String part) {
        return Stream.of(part.trim().split("\\s")).map(word -> List.<Object>of(word, 1)).toList();
    }

    @Function
    Map<String, Long> add(Map<String, List<Long>> words) {
        Map<String, Long> sums = new TreeMap<>();
        words.forEach((word, counts) -> sums.put(word, counts.stream().reduce(0L, Long::sum)));
        return sums;
    }

    @Function
    String retry_later(String seconds) {
        throw new RetryLaterException(seconds);
    }

    @Function
    void output(FunctionContext context) {
        try {
            context.appendOutput("\ud83d");
        } catch (IllegalArgumentException expected) {
            context.appendOutput("refused \ud83d\ude00");
        }
        for (int number = 0; number < 3000; number++) {
            context.appendOutput("\u00e4" + number);
        }
    }

    @Function
    byte[] echo(byte[] payload) {
        return payload;
    }

    @Function
    String request(FunctionContext context) {
        if (context.request().isEmpty()) {
            return "none";
        }
        Request request = context.request().get();
        context.setStatus(404);
        context.addHeader("X-Reason", "sold out");
        return String.join(" ", request.method(), request.path(),
            request.parameter("q").orElse(""), request.header("x-tenant").orElse(""));
    }

    @Function
    String get(String key, FunctionContext context) {
        return context.get(key).map(Entry::text).orElse("none");
    }

    @Function
    void set(String pair, FunctionContext context) {
        String[] words = pair.split(" ", 2);
        context.set(words[0], words[1]);
    }

    @Function
    String scan(String prefix, FunctionContext context) {
        List<String> found = new ArrayList<>();
        for (Entry entry : context.scan(Scan.prefix(prefix))) {
            found.add(entry.key() + "=" + entry.text());
        }
        return String.join(",", found);
    }

    @Function
    String condition(String key, FunctionContext context) {
        CommitResult result = context.commit(new Batch()
            .requireAbsent(key + "-never")
            .requireAbsent(key)
            .set(key, "first"));
        return result.committed()
            ? "committed"
            : "condition " + result.failedCondition() + " failed";
    }

    @Function
    Answer call(String call, FunctionContext context) {
        String[] words = call.split(" ", 2);
        return context.invoke(words[0], Answer.text(words.length > 1 ? words[1] : ""));
    }

    @Function
    String lock(String key, FunctionContext context) {
        context.lock(key);
        int number = Integer.parseInt(context.get(key).map(Entry::text).orElse("0")) + 1;
        context.set(key, String.valueOf(number));
        return String.valueOf(number);
    }

    @Function
    void enqueue(String call, FunctionContext context) {
        String[] words = call.split(" ", 2);
        context.enqueue(Message.to(words[0], words[1]));
    }

    @Function("on_set")
    void onSet(FunctionContext context) {
        context.set("seen_" + context.key().orElseThrow(), String.valueOf(context.attempt()));
    }

    @Function
    void fail(String text) {
        throw new OutOfInk(text);
    }

    @Function("bad_payload")
    void badPayload(String text) {
        throw new BadPayloadException(text);
    }

    @Function
    void spin() throws InterruptedException {
        try {
            new CountDownLatch(1).await();
        } finally {
            System.out.println("spin was cancelled");
        }
    }

    @Function
    void busy(FunctionContext context) {
        context.log("busy");
        while (!context.isCancelled()) {
            Thread.onSpinWait();
        }
    }
}
