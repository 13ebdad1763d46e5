package waverless;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;

/** A function of the app with its name. */
record AppFunction(String name, FunctionHandler handler, Pace pace) {
    /** Runs the function. Converts exceptions to results. */
    Result run(CallContext context) {
        try {
            return context.complete(handler.call(context));
        } catch (RetryLaterException e) {
            List<Header> headers = List.of(new Header("Retry-After", e.retryAfter));
            return new Result(Status.OVERLOADED, Answer.NONE, e.getMessage(), 429, headers);
        } catch (BadPayloadException e) {
            return Result.failed(Status.BAD_PAYLOAD, String.valueOf(e.getMessage()));
        } catch (InvocationEndedException | RequestRefusedException e) {
            return Result.failed(e.status(), String.valueOf(e.getMessage()));
        } catch (Throwable e) {
            if (context.isCancelled()) {
                return Result.failed(Status.CANCELLED, text(e));
            }
            context.log(System.Logger.Level.ERROR, trace(e));
            return Result.failed(Status.FAILED, name + ": " + text(e));
        }
    }

    static String trace(Throwable failure) {
        StringWriter text = new StringWriter();
        try {
            failure.printStackTrace(new PrintWriter(text));
        } catch (RuntimeException e) {
            return text(failure);
        }
        return text.toString();
    }

    /** Describes an exception. Returns only its class name if the description itself fails. */
    private static String text(Throwable failure) {
        try {
            return failure.toString();
        } catch (RuntimeException e) {
            return failure.getClass().getName();
        }
    }
}
