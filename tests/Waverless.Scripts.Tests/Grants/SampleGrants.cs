using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime;

namespace Waverless.Scripts.Grants;

/// <summary>Grants with many kinds of signatures and types.</summary>
internal sealed class SampleGrants
{
    public TaskCompletionSource<Session> Blocked { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Unblock { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Unhang { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ScriptsBuilder AddTo(ScriptsBuilder scripts)
    {
        scripts.Services.AddScoped<Session>().AddKeyedSingleton("eu", new Region("Europe"));
        return scripts
            .Grant(
                "who",
                (
                    ScriptCaller caller,
                    [FromKeyedServices("eu")] Region region,
                    CancellationToken ct
                ) => $"{caller.Function} {region.Name} {ct.CanBeCanceled}"
            )
            .Grant("sum", (IEnumerable<int> numbers) => Task.FromResult(numbers.Sum()))
            .Grant(
                "join",
                (string separator, params string[] parts) =>
                    ValueTask.FromResult(string.Join(separator, parts))
            )
            .Grant(
                "defaults",
                (
                    string? @class,
                    [Range(1, 9)] int function = 2,
                    Size? size = Size.Large,
                    decimal rate = 0.5m,
                    float scale = 0.1f
                ) =>
                    new
                    {
                        @class,
                        function,
                        size,
                        rate,
                        scale,
                    }
            )
            .Grant("nothing", () => { })
            .Grant("new", async ValueTask () => await Task.Yield())
            .Grant("find", Line? (int id) => id == 0 ? null : new Line("a"))
            .Grant("line", Echo<Line>)
            .Grant("figure", (Figure figure) => figure)
            .Grant("tree", (Tree tree) => tree)
            .Grant("pair", () => (1, new Other.Line(true)))
            .Grant("endless", () => Enumerable.Repeat(new string('x', 10_000), int.MaxValue))
            .Grant("use", (Session session) => session.UseAsync())
            .Grant("premium", () => 1, apps: app => app == "premium")
            .Grant("refuse", int () => throw new GrantException("Sold out.") { Code = "sold_out" })
            .Grant("crash", int () => throw new ArgumentException("Password=private"))
            .Grant(
                "half",
                async (FunctionContext context) =>
                {
                    await context.SetTextAsync("debit", "1");
                    throw new InvalidOperationException("The credit has failed.");
                }
            )
            .Grant("hang", () => Unhang.Task)
            .Grant(
                "block",
                (Session session) =>
                {
                    Blocked.SetResult(session);
                    Unblock.Task.Wait();
                }
            );
    }

    private static T Echo<T>(T value) => value;

    [JsonConverter(typeof(JsonStringEnumConverter<Size>))]
    internal enum Size
    {
        Small,

        [JsonStringEnumMemberName("x-large")]
        Large,
    }

    internal sealed record Region(string Name);

    internal sealed record Line([StringLength(3)] string Sku, int Count = 1, DayOfWeek? Day = null);

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Group), 2)]
    internal abstract record Figure(string Name);

    internal sealed record Circle(string Name, double Radius) : Figure(Name);

    internal sealed record Group(string Name, Figure[] Parts) : Figure(Name);

    internal sealed class Tree
    {
        public int Weight { get; set; } = 7;

        [JsonPropertyName("sub-trees")]
        public Dictionary<string, Tree?> Children { get; set; } = [];

        public JsonElement? Extra { get; set; }
    }

    internal static class Other
    {
        internal sealed record Line(bool IsOther);
    }

    internal sealed class Session : IDisposable
    {
        private int _uses;

        public bool IsDisposed { get; private set; }

        /// <summary>Loses updates if two uses overlap.</summary>
        public async Task<int> UseAsync()
        {
            var uses = _uses;
            await Task.Delay(2);
            return _uses = uses + 1;
        }

        public void Dispose() => IsDisposed = true;
    }
}
