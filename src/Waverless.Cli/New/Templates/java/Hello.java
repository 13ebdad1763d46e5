import waverless.Function;
import waverless.FunctionContext;
import waverless.Waverless;

/** Greets the caller and stores the latest name in a key. app.yaml defines the triggers. */
public final class Hello {
    public static void main(String[] arguments) throws java.io.IOException {
        Waverless.app().functions(new Hello()).start();
    }

    @Function
    String hello(String caller, FunctionContext context) {
        String name = caller.isEmpty() ? "world" : caller;
        context.set("greeting_last", name);
        return "hello " + name;
    }
}
