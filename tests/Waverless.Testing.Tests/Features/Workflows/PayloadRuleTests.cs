using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Rules for payloads that random shapes do not reach.</summary>
public sealed partial class PayloadRuleTests
{
    [Theory]
    [InlineData("", null)]
    [InlineData("\"quoted\"", null)]
    [InlineData("<a/>", "application/xml")]
    [InlineData("{\"a\":1}", "application/json")]
    public async Task Every_caller_reads_text_as_a_string(string text, string? mediaType)
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "a/text",
                    (FunctionContext context) =>
                    {
                        context.ContentType = mediaType;
                        return text;
                    },
                    f => f.Rpc().OnMessage()
                )
                .AddFunction(
                    "a/call",
                    (FunctionContext context) => context.CallAsync<string>("a/text", null)
                )
                .AddWorkflow(
                    "a/flow",
                    (WorkflowContext flow, int _) => flow.Call<string>("a/text", null)
                )
        );
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();

        var workflow = await workflows.WaitAsync("a/flow", await workflows.StartAsync("a/flow", 0));

        Assert.Equal(text, await host.Invoke<string>("a/text"));
        Assert.Equal(text, await host.Invoke<string>("a/call"));
        Assert.Equal(
            text,
            await invoker.CallAsync("a/text", "", Sparse.Default.String, Sparse.Default.String)
        );
        Assert.Equal(text, workflow!.Result!.Value.ReadJson<string>());
    }

    [Fact]
    public async Task A_null_string_stays_null_in_a_call()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/is_null", (string? text) => text is null)
                .AddFunction(
                    "a/call",
                    (FunctionContext context) => context.CallAsync<bool>("a/is_null", null)
                )
        );

        Assert.True(await host.Invoke<bool>("a/call"));
    }

    [Fact]
    public async Task An_omitted_null_does_not_become_the_initial_value()
    {
        var copy = await CopyAsync(new Note(null) { Color = null }, Sparse.Default.Note);

        Assert.Equal((null, null), (copy!.Title, copy.Color));
    }

    [Fact]
    public async Task A_subtype_from_a_context_reaches_a_parameter_of_its_base_type()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction("a/kind", (Payment payment) => payment.ToString())
        );
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();

        Assert.Equal(
            new Card(5, "visa").ToString(),
            await invoker.CallAsync(
                "a/kind",
                new Card(5, "visa"),
                Sparse.Default.Card,
                Sparse.Default.String
            )
        );
    }

    [Fact]
    public async Task An_undeclared_subtype_is_refused()
    {
        var failure = await Assert.ThrowsAsync<NotSupportedException>(() =>
            CopyAsync<Note>(new Reminder(), Sparse.Default.Note)
        );

        Assert.Contains("[JsonDerivedType(typeof(Reminder)", failure.Message);
    }

    [Fact]
    public async Task A_field_and_a_property_with_the_same_JSON_name_are_accepted() =>
        Assert.Equal(3, (await CopyAsync(new Wrapped { Id = 3 }, WebType<Wrapped>()))!.Id);

    [Fact]
    public async Task A_field_is_refused_if_its_type_has_conflicting_names()
    {
        var failure = await Assert.ThrowsAsync<NotSupportedException>(() =>
            CopyAsync(new WrappedWithField(), WebType<WrappedWithField>())
        );

        Assert.Contains("'WrappedWithField.Extra'", failure.Message);
    }

    [Fact]
    public async Task A_serialization_only_json_context_can_write_values()
    {
        await using var host = await WaverlessTestHost.StartAsync(_ => { });

        await host.Store("a").SetJsonAsync("key", new Note("x"), WriteOnly.Default.Note);

        Assert.Equal("""{"Title":"x","Color":"red"}""", await host.Store("a").GetTextAsync("key"));
    }

    [Fact]
    public async Task A_result_that_no_caller_reads_is_not_refused()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction("a/stack", () => new Stack<int>([1, 2]), f => f.OnMessage())
        );

        await host.Store("a").EnqueueTextAsync("a/stack", "");
        await host.RunUntilIdleAsync();

        Assert.Single(host.Invocations.Of("a/stack"));
    }

    [Fact]
    public async Task A_result_of_an_interface_type_can_be_read_as_another_type()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction("a/titled", ITitled () => new Note("x"))
        );

        Assert.Equal(new Note("x"), await host.Invoke<Note>("a/titled"));
    }

    [Fact]
    public async Task A_value_that_would_change_in_a_json_round_trip_is_rejected()
    {
        static async Task<string> RefusalOfAsync<T>(T value) =>
            (
                await Assert.ThrowsAsync<NotSupportedException>(() =>
                    CopyAsync(value, WebType<T>())
                )
            ).Message;

        Assert.Contains("'password'", await RefusalOfAsync(new Hashed("a")));
        Assert.Contains("'net'", await RefusalOfAsync(new Price { Net = 1.5m }));
        Assert.Contains("StringBuilder", await RefusalOfAsync(new StringBuilder("a")));
        Assert.Contains("OpaqueId", await RefusalOfAsync(new OpaqueId(1)));
        Assert.Equal(2, (await CopyAsync(new Price { Net = 2 }, WebType<Price>()))!.Net);
    }

    [Fact]
    public async Task A_read_only_wrapper_stays_connected_to_its_list()
    {
        var basket = new Basket();
        basket.Add(1);

        var copy = await CopyAsync(basket, WebType<Basket>());
        copy!.Add(2);

        Assert.Equal([1, 2], copy.Items);
    }

    [Fact]
    public async Task A_context_with_the_strict_defaults_works() =>
        Assert.Equal(new Note("x"), await CopyAsync(new Note("x"), Strict.Default.Note));

    private static JsonTypeInfo<T> WebType<T>() =>
        (JsonTypeInfo<T>)JsonSerializerOptions.Web.GetTypeInfo(typeof(T));

    private static async Task<T?> CopyAsync<T>(T value, JsonTypeInfo<T> type)
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction(
                "a/echo",
                (T input, FunctionContext _) => ValueTask.FromResult(input),
                type,
                type
            )
        );
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();
        return await invoker.CallAsync("a/echo", value, type, type);
    }

    internal sealed class Hashed(string password)
    {
        public string Password { get; } = $"hash of {password}";
    }

    internal sealed class Price
    {
        public decimal Net { get; set; }

        public int Rounded
        {
            get => (int)Net;
            set => Net = value;
        }
    }

    internal readonly struct OpaqueId(int number)
    {
        public override string ToString() => $"{number}";
    }

    internal sealed class Basket
    {
        private readonly List<int> _items = [];

        public Basket() => Items = _items.AsReadOnly();

        public IReadOnlyList<int> Items { get; }

        public void Add(int item) => _items.Add(item);
    }

    internal interface ITitled
    {
        string? Title { get; }
    }

    internal record Note(string? Title = "untitled") : ITitled
    {
        public string? Color { get; set; } = "red";
    }

    internal sealed record Reminder : Note;

    [JsonDerivedType(typeof(Card), "card")]
    internal record Payment(int Amount);

    internal sealed record Card(int Amount, string Brand) : Payment(Amount);

    internal class Wrapped
    {
#pragma warning disable IDE1006 // The name must differ from the property's only in case.
        public int id;
#pragma warning restore IDE1006

        public int Id
        {
            get => id;
            set => id = value;
        }
    }

    internal sealed class WrappedWithField : Wrapped
    {
        public int Extra = 1;
    }

    [JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(Note))]
    [JsonSerializable(typeof(Payment))]
    internal sealed partial class Sparse : JsonSerializerContext;

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Strict)]
    [JsonSerializable(typeof(Note))]
    internal sealed partial class Strict : JsonSerializerContext;

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Serialization)]
    [JsonSerializable(typeof(Note))]
    internal sealed partial class WriteOnly : JsonSerializerContext;
}
