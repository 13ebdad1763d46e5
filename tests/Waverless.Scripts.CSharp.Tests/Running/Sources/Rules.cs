using System.ComponentModel.DataAnnotations;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Waverless.Scripts.CSharp.Running;

public sealed class Shapes(ScriptContext context)
{
    public string Instance(CancellationToken ct, int number) =>
        $"{context.Invocation.Function} {number}";

    public static void Nothing() { }

    public static async ValueTask Later() => await Task.Yield();

    public static ValueTask<long> Next(long number = 41) => new(number + 1);

    public static bool Missing(string? text) => text is null;

    public static Item Echo(Item item) => item;

    public static int Product((int Count, int Price) line) => line.Count * line.Price;

    public static int Order([MinLength(1)] Part[] parts) => parts[0].Count;

    public static object Unawaited(string place) =>
        place switch
        {
            "whole" => Task.FromResult(1),
            "items" => place.Select(async letter => letter),
            _ => new { price = ValueTask.FromResult(1) },
        };

    public static object Square(System.Numerics.BigInteger number) => number * number;

    public static Card Pay() => new();

    public static object Tuple() => (1, "a");

    public static string Csv(ScriptContext context)
    {
        context.Response.AddHeader("Content-Type", "text/csv");
        return "a,b";
    }

    public static async Task<int> Poll(ScriptContext context)
    {
        _ = context.Store.SetAsync("polled", 7);
        var read = context.Store.GetAsync<int>("polled");
        while (!read.IsCompleted)
        {
            await Task.Yield();
        }

        return read.Result;
    }

    public static string Format(string culture) => 1234.5m.ToString("N2", new CultureInfo(culture));

    public static Task<string> Download(string url) => new HttpClient().GetStringAsync(url);

    public static string Sort() => string.Concat(new[] { "b", "C", "a" }.Order());

    public static double Offset(string zone) =>
        TimeZoneInfo.FindSystemTimeZoneById(zone).GetUtcOffset(new DateTime(2024, 7, 1)).TotalHours;
}

public sealed class Item
{
    public int Field;

    public required string Name { get; init; }

    public DayOfWeek Day { get; init; }
}

[System.Text.Json.Serialization.JsonDerivedType(typeof(Card), "card")]
public class Payment;

public sealed class Card : Payment;

public sealed class Purse
{
    private int _cents;

    public Purse Add(int cents)
    {
        _cents += cents;
        return this;
    }
}

public sealed class Part : IValidatableObject
{
    [Range(1, 9)]
    public int Count;

    [Required]
    public string? Sku { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext context) =>
        Sku == "old" ? [new("Sold out.")] : [];
}

public static partial class Locales
{
    [GeneratedRegex("i", RegexOptions.IgnoreCase, "az-Latn-AZ")]
    private static partial Regex Turkic { get; }

    [GeneratedRegex("i", RegexOptions.IgnoreCase)]
    private static partial Regex Invariant { get; }

    public static string Cases()
    {
        var text = Turkic.Replace("Iİ", "-") + CultureInfo.CurrentCulture.Name;
        CultureInfo.CurrentCulture = new("tr-TR");
        return $"{text} {Invariant.Replace("Iİ", "-")}";
    }

    public static string Describe(string name)
    {
        var culture = new CultureInfo(name);
        var (dates, day) = (culture.DateTimeFormat, new DateTime(2024, 3, 5));
        return $"{CultureInfo.CreateSpecificCulture(name)} {culture.NumberFormat.CurrencySymbol} "
            + $"{dates.FirstDayOfWeek} {dates.CalendarWeekRule} "
            + string.Format(culture, "{0:d} {0:MMMM}", day);
    }

    public static double Jump(string[] zoneAndTime)
    {
        var zone = TimeZoneInfo.FindSystemTimeZoneById(zoneAndTime[0]);
        var time = DateTimeOffset.Parse(zoneAndTime[1]);
        return (zone.GetUtcOffset(time) - zone.GetUtcOffset(time.AddSeconds(-1))).TotalHours;
    }
}

public static class State
{
    private static readonly Guid Id = Guid.NewGuid();
    private static readonly int Limit = int.Parse("5");
    private static string _trace = "";
    private static int _calls;

    public static string Statics()
    {
        _trace += "call ";
        Explicit.Touch();
        var shared = AppContext.GetData("left");
        AppContext.SetData("left", "over");
        return $"{_trace}{++_calls} {Limit} {Generic<Item>.Value++} {PerThread.Get()}{shared}";
    }

    public static object[] Seeds() =>
        [
            Id,
            Guid.NewGuid(),
            Random.Shared.NextInt64(),
            new Random().NextInt64(),
            RandomNumberGenerator.GetHexString(16),
        ];

    public static async Task<long[]> Clocks()
    {
        var (watch, ticks) = (Stopwatch.StartNew(), Environment.TickCount64);
        await Task.Delay(5);
        return
        [
            DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            watch.ElapsedMilliseconds,
            Environment.TickCount64 - ticks,
        ];
    }

    public static void Print()
    {
        Console.Write("one ");
        Console.WriteLine(2);
        Trace.WriteLine("traced");
        Console.Write("no line end");
    }

    public static void Forget() => _ = Task.Run(async () => await Task.Delay(3_600_000));

    [ModuleInitializer]
    internal static void Initialize() => _trace += "module ";

    private static class Explicit
    {
        static Explicit() => _trace += "type ";

        public static void Touch() { }
    }

    private static class Generic<T>
    {
        public static int Value = 3;
    }

    private static class PerThread
    {
        [ThreadStatic]
        private static int _value = 4;

        public static int Get() => _value;
    }
}

public static class Faults
{
    public static async Task<object?> Fail(string how, ScriptContext context)
    {
        switch (how)
        {
            case "throw":
                return await ThrowLater();
            case "reject":
                throw new BadPayloadException("No such coupon.");
            case "unobserved":
                _ = ThrowLater();
                break;
            case "unobserved write":
                _ = context.Store.SetAsync(new string('k', 100_000), 1);
                break;
            case "async void":
                ((Action)(async () => await ThrowLater()))();
                break;
            case "timer":
                _ = new Timer(_ => Throw(), null, 1, -1);
                await Task.Delay(3_600_000);
                break;
            case "never":
                await new TaskCompletionSource().Task;
                break;
            case "result":
                return context.Store.GetAsync<int>("a").Result;
            case "sleep":
                Thread.Sleep(3_600_000);
                break;
            case "event":
                return new ManualResetEvent(false).WaitOne();
            case "thread":
                typeof(Thread).GetMethod("Start", [])!.Invoke(new Thread(Descend), []);
                break;
            case "file":
                File.WriteAllText("note.txt", "a");
                break;
            case "socket":
                return Activator.CreateInstance(
                    Type.GetType("System.Net.Sockets.TcpClient, System")!
                );
            case "culture":
                return new CultureInfo("xx-YY").Name;
            case "name":
                return new CultureInfo("de-DE").EnglishName;
            case "country":
                return CultureInfo.CreateSpecificCulture("es-AR").Name;
            case "currency":
                return new RegionInfo("DE").CurrencyEnglishName;
            case "pinyin":
                return StringComparer.Create(new("zh-CN"), false).Compare("中", "啊");
            case "strokes":
                CultureInfo.CurrentCulture = new("zh-TW");
                return new[] { "中", "啊" }.Min();
            case "assert":
                Trace.Assert(false, "stop");
                break;
            case "javascript":
                return System.Runtime.InteropServices.JavaScript.JSHost.GlobalThis;
            case "zone":
                return TimeZoneInfo.FindSystemTimeZoneById("Mars/Olympus").Id;
            case "regex":
                return Regex.IsMatch(
                    new string('a', 60) + "!",
                    @"^(\w+\s?)+$",
                    default,
                    TimeSpan.FromMilliseconds(5)
                );
            case "surrogate":
                return "😀"[..1];
            case "divide":
                return 1 / how.IndexOf('d');
            case "string":
                // Unchanged Mono loses the second argument without SSA form.
                return new string('a', how.Length);
            case "private":
                return new Purse().Add(5);
            case "nan":
                return double.NaN;
            case "exit":
                Environment.Exit(0);
                break;
            case "fail fast":
                Environment.FailFast("stop");
                break;
            case "recurse":
                return Recurse(0);
            case "recurse without frame":
                Descend();
                break;
            case "recurse by reflection":
                Reflect();
                break;
            case "recurse with handlers":
                return Retry();
            case "recurse async":
                return await RecurseAsync();
            case "allocate":
                return Enumerable.Range(0, 1 << 20).Select(_ => new byte[4_000]).ToList().Count;
            case "allocate once":
                return new byte[1 << 30].Length;
        }

        return null;
    }

    public static void Loop(bool isEndless)
    {
        if (isEndless)
        {
            while (true) { }
        }
    }

    private static async Task<int> ThrowLater()
    {
        await Task.Yield();
        return Throw();
    }

    private static int Throw() => throw new InvalidOperationException("No such customer.");

    private static int Recurse(int depth) => Recurse(depth + 1) + 1;

    private static async Task<int> RecurseAsync() => await RecurseAsync() + 1;

    private static int Retry()
    {
        try
        {
            return Retry() + 1;
        }
        catch (Exception)
        {
            return 0;
        }
        finally
        {
            GC.KeepAlive(null);
        }
    }

    private static void Descend() => Descend();

    private static void Reflect() => ((Action)Reflect).DynamicInvoke();
}
