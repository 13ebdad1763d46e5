using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Waverless.Scripts.Engine;

/// <summary>
/// Runs common code before the engine's image is taken, so that no script has to translate it.
/// </summary>
/// <remarks>The host ignores operations during the warm-up, and this class makes up their replies.</remarks>
internal static unsafe class WarmUp
{
    private const string Order = """
        {"id":"0b0e7a54-3c5e-4f0e-9d6a-1d2f3a4b5c6d",
        "Customer":{"name":"Zo\u00eb \"Z\" é","tier":1,"isNew":true,
        "since":"2020-01-02T03:04:05.678Z","tags":["a","b"],"age":null,"home":{"x":1.5,"y":2e1},"visits":"12",
        "last":{"sku":"c"},"codes":[1,2],"more":[1]},"at":"2024-05-06T07:08:09+02:00","day":"2024-05-06",
        "lines":[{"sku":"a-1","count":2,"price":19.99,"other":{"a":[1]}},{"Sku":"b-2","count":11,"price":5}],
        "rates":{"a":0.5},"coupon":1.5,"extra":{"a":[1,"b",true,null,2.5]},"note":null,"wait":"01:02:03"}
        """;

    public static void Run()
    {
        var methods = typeof(SampleScript).GetMethods(BindingFlags.Public | BindingFlags.Static);
        ScriptLoader.KeepFrames([typeof(SampleScript)]);
        ScriptLoader.Bind(methods, Preparation.Load);

        // Reflection and caches take other paths after the first call.
        for (var round = 0; round < 2; round++)
        {
            for (var index = 0; index < methods.Length; index++)
            {
                if (!Call(index, Order) && methods[index].Name != nameof(SampleScript.FailAsync))
                {
                    throw new InvalidProgramException(
                        $"The warm-up has failed in {methods[index].Name}."
                    );
                }
            }
        }

        Call(0, """{"lines":[{"count":"many"}]}""");
        Call(0, "");
        CallGraph.Survey();

        // Warms the preparation itself.
        ScriptLoader.Bind(
            [new Func<KeyValuePair<string, int>[], object>(Describe).Method],
            Preparation.MethodsAndJson
        );
    }

    private static string Describe(KeyValuePair<string, int>[] pairs) =>
        JsonSerializer.Serialize(pairs.Distinct().Count());

    private static bool Call(int function, string input)
    {
        Send(new(function, Body: Allocate(input), Command: Command.Start));
        while (Host.PendingId is not 0 and var id)
        {
            var (json, body) = SampleScript.Reply;
            Send(new(id, Json: Allocate(json), Body: Allocate(body), Command: Command.Resume));
        }

        Scheduler.Reset();
        Send(new(0, Command: Command.Resume));
        return FunctionCall.Current!.HasReturned;
    }

    private static void Send(Message message) => Entry.Run(&message);

    private static Slice Allocate(string text) =>
        new((int)Marshal.StringToCoTaskMemUTF8(text), Encoding.UTF8.GetByteCount(text));
}
