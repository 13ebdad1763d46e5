using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net.ServerSentEvents;
using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.Primitives;
using Waverless.Functions;
using static Waverless.Apps.HttpVerb;

namespace Waverless.EndToEnd.Endpoints;

/// <summary>Handlers that are valid both as minimal APIs and as functions.</summary>
[Functions("generated", Json = typeof(EndpointJson))]
[SuppressMessage("Naming", "CA1720", Justification = "Each handler is named after its type.")]
public static class OracleHandlers
{
    [HttpTrigger(Get, Post)]
    public static string Text(string a) => Show(a);

    [HttpTrigger(Get, Post)]
    public static string OptionalText(string? a) => Show(a);

    [HttpTrigger(Get, Post)]
    public static string DefaultText(string a = "none") => Show(a);

    [HttpTrigger(Get, Post)]
    public static string Number(int a) => Show(a);

    [HttpTrigger(Get, Post)]
    public static string OptionalNumber(int? a) => Show(a);

    [HttpTrigger(Get)]
    public static string DefaultNumber(int a = 7) => Show(a);

    [HttpTrigger(Get)]
    public static string Long(long a) => Show(a);

    [HttpTrigger(Get)]
    public static string Double(double a) => Show(a);

    [HttpTrigger(Get)]
    public static string Decimal(decimal a) => Show(a);

    [HttpTrigger(Get)]
    public static string Flag(bool a) => Show(a);

    [HttpTrigger(Get)]
    public static string OptionalFlag(bool? a) => Show(a);

    [HttpTrigger(Get)]
    public static string Letter(char a) => Show(a);

    [HttpTrigger(Get)]
    public static string Id(Guid a) => Show(a);

    [HttpTrigger(Get)]
    public static string Moment(DateTime a) => Show(a);

    [HttpTrigger(Get)]
    public static string Offset(DateTimeOffset a) => Show(a);

    [HttpTrigger(Get)]
    public static string Day(DateOnly a) => Show(a);

    [HttpTrigger(Get)]
    public static string Clock(TimeOnly a) => Show(a);

    [HttpTrigger(Get)]
    public static string Span(TimeSpan a) => Show(a);

    [HttpTrigger(Get)]
    public static string Choice(Size a) => Show(a);

    [HttpTrigger(Get)]
    public static string OptionalChoice(Size? a) => Show(a);

    [HttpTrigger(Get, Post)]
    public static string Two(string a, int b) => Show(a, b);

    [HttpTrigger(Get, Delete)]
    public static string TwoOptional(string? a, int? b) => Show(a, b);

    [HttpTrigger(Get)]
    public static string Renamed([FromQuery(Name = "a")] int other) => Show(other);

    [HttpTrigger(Get)]
    public static string Numbers(int[] a) => Show(a);

    [HttpTrigger(Get)]
    public static string Texts(string[] a) => Show((object)a);

    [HttpTrigger(Get)]
    public static string OptionalTexts(int? b, string[]? a) => Show(b, a);

    [HttpTrigger(Get)]
    public static string Choices(Size[] a) => Show(a);

    [HttpTrigger(Get)]
    public static string OptionalNumbers(int?[] a) => Show((object)a);

    [HttpTrigger(Get)]
    public static string Values(StringValues a) => Show(a.Count, a.ToString());

    [HttpTrigger(Get)]
    public static string HeaderValues([FromHeader] StringValues a) => Show(a.ToString());

    [HttpTrigger(Get, Post)]
    public static string Address(Uri a) => Show(a.OriginalString);

    [HttpTrigger(Get, Post)]
    public static string Parsed(Code a) => Show(a.Text);

    [HttpTrigger(Get)]
    public static string ParsedWithCulture(Grams? a, int? b) => Show(a?.Value, b);

    [HttpTrigger(Get)]
    public static string ParsedArray(Grams[] a) => Show(a.Length, a.Sum(one => one.Value));

    [HttpTrigger("parsed_segment/{id}", Post)]
    public static string ParsedAndJson(Grams id, Code a, Parcel parcel) =>
        Show(id.Value, a.Text, parcel);

    [HttpTrigger(Get, Post)]
    public static string QueryNumbers([FromQuery] int[] a) => Show(a);

    [HttpTrigger(Post)]
    public static string BodyNumbers(int[] a) => Show(a);

    [HttpTrigger("routed/{id}", Get, Put)]
    public static string Routed(string id) => Show(id);

    [HttpTrigger("routed_number/{id}", Get)]
    public static string RoutedNumber(int id, string? a) => Show(id, a);

    [HttpTrigger("constrained/{id:int}", Get)]
    public static string Constrained(int id) => Show(id);

    [HttpTrigger("optional_segment/{id?}", Get)]
    public static string OptionalSegment(string? id) => Show(id);

    [HttpTrigger("rest/{*id}", Get)]
    public static string Rest([FromRoute(Name = "id")] string? path) => Show(path);

    [HttpTrigger(Get)]
    public static string Header([FromHeader] string a) => Show(a);

    [HttpTrigger(Get)]
    public static string NumberHeader([FromHeader(Name = "A")] int? other) => Show(other);

    [HttpTrigger(Get)]
    public static string Headers([FromHeader] string[] a) => Show((object)a);

    [HttpTrigger(Post, Put, Patch)]
    public static string Json(Parcel parcel) => Show(parcel);

    [HttpTrigger(Post)]
    public static string OptionalJson(Parcel? parcel) => Show(parcel);

    [HttpTrigger(Post)]
    public static string JsonAndQuery(int a, Parcel parcel) => Show(a, parcel);

    [HttpTrigger("json_and_route/{id}", Put)]
    public static string JsonAndRoute(int id, Parcel parcel) => Show(id, parcel);

    [HttpTrigger(Post)]
    public static string JsonList(List<Parcel> parcels) => Show([.. parcels]);

    [HttpTrigger(Post)]
    public static string JsonMap(Dictionary<string, int> map) => Show(map.Count);

    [HttpTrigger(Post)]
    public static string BodyText([FromBody] string text) => Show(text);

    [HttpTrigger(Post)]
    public static string BodyNumber([FromBody] int number) => Show(number);

    [HttpTrigger(Post)]
    public static async Task<string> Streamed(Stream body)
    {
        using var reader = new StreamReader(body);
        return await reader.ReadToEndAsync();
    }

    [HttpTrigger(Get)]
    public static string Record([AsParameters] Search search) =>
        Show(search.A, search.B, search.Trace);

    [HttpTrigger(Get)]
    public static string Properties([AsParameters] Paging paging) => Show(paging.A, paging.B);

    [HttpTrigger("group/{id}", Post)]
    public static string Group([AsParameters] Shipment shipment) =>
        Show(shipment.Id, shipment.Parcel, shipment.Ct.IsCancellationRequested);

    [HttpTrigger(Post), RequireAntiforgeryToken(false)]
    public static string Field([FromForm] string a, [FromForm] int? b) => Show(a, b);

    [HttpTrigger(Post), RequireAntiforgeryToken(false)]
    public static string FieldAndQuery([FromForm(Name = "b")] int field, string? a) =>
        Show(field, a);

    [HttpTrigger(Post), RequireAntiforgeryToken(false)]
    public static string Form(IFormCollection form) => Show(form["a"].ToString(), form.Files.Count);

    [HttpTrigger(Post), RequireAntiforgeryToken(false)]
    public static string Model([FromForm] Letterhead model) =>
        Show(model.A, model.B, model.File?.Length);

    [HttpTrigger(Post), RequireAntiforgeryToken(false)]
    public static string OptionalFile(IFormFile? file) => Show(file?.FileName);

    [HttpTrigger(Post), RequireAntiforgeryToken(false)]
    public static string Files(IFormFileCollection files) => Show(files.Count);

    [HttpTrigger(Post), RequireAntiforgeryToken(false)]
    public static async Task<string> File(IFormFile file)
    {
        using var reader = new StreamReader(file.OpenReadStream());
        return Show(file.FileName, file.ContentType, await reader.ReadToEndAsync());
    }

    [HttpTrigger(Get)]
    public static string User(ClaimsPrincipal user, CancellationToken ct) =>
        Show(user.Identity?.IsAuthenticated, ct.IsCancellationRequested);

    [HttpTrigger(Get)]
    public static string Service([FromServices] TimeProvider time) => Show(time.LocalTimeZone.Id);

    [HttpTrigger(Get, Post)]
    public static void Nothing() { }

    [HttpTrigger(Get)]
    public static async Task NothingLater() => await Task.Yield();

    [HttpTrigger(Get)]
    public static string EmptyText() => "";

    [HttpTrigger(Get)]
    public static int Sum(int a, int b) => a + b;

    [HttpTrigger(Get)]
    public static Parcel? MaybeParcel(string? a) => a is null ? null : new(a, 1);

    [HttpTrigger(Post)]
    public static ValueTask<Parcel> Echo(Parcel parcel) => new(parcel);

    [HttpTrigger(Get)]
    public static Results<Ok<Parcel>, NotFound> Typed(string? a) =>
        a is null ? TypedResults.NotFound() : TypedResults.Ok(new Parcel(a, 1));

    [HttpTrigger(Post)]
    public static IResult Created(Parcel parcel) => Results.Created("/parcels/1", parcel);

    [HttpTrigger(Get)]
    public static Task<Stamp> Subtype() => Task.FromResult<Stamp>(new SpecialStamp(1, "rose"));

    [HttpTrigger(Post)]
    public static string EmptyBody(
        [FromBody(EmptyBodyBehavior = EmptyBodyBehavior.Allow)] Parcel parcel
    ) => Show(parcel);

    [HttpTrigger(Post)]
    public static string EmptyBodyInGroup([AsParameters] Delivery delivery) =>
        Show(delivery.Parcel);

    [HttpTrigger("routed_form", Post), RequireAntiforgeryToken(false)]
    public static string RoutedForm([FromForm] string a) => Show(a);

    [HttpTrigger(Get)]
    public static IResult Redirect() => Results.Redirect("/elsewhere");

    [HttpTrigger(Get)]
    public static IResult NoContent() => Results.NoContent();

    [HttpTrigger(Get)]
    public static IResult Download() => Results.File("tea"u8.ToArray(), "text/csv", "list.csv");

    [HttpTrigger(Get)]
    public static IAsyncEnumerable<Parcel> Sequence(int? b) =>
        Enumerable
            .Range(0, Math.Clamp(b ?? 0, 0, 3))
            .Select(i => new Parcel("x", i))
            .ToAsyncEnumerable();

    [HttpTrigger(Get)]
    public static IResult Events() =>
        Results.ServerSentEvents(
            Enumerable
                .Repeat(new SseItem<Parcel>(new Parcel("x", 1), "sent"), 2)
                .ToAsyncEnumerable()
        );

    private static string Show(params object?[] values) =>
        string.Join(
            '|',
            values.Select(value =>
                value switch
                {
                    null => "null",
                    Array items => $"[{Show([.. items.Cast<object?>()])}]",
                    DateTime or DateTimeOffset => ((IFormattable)value).ToString(
                        "O",
                        CultureInfo.InvariantCulture
                    ),
                    _ => Convert.ToString(value, CultureInfo.InvariantCulture),
                }
            )
        );
}

public enum Size
{
    Small,
    Large,
}

public sealed record Parcel(string To, int Weight);

public record Stamp(int Cents);

public sealed record SpecialStamp(int Cents, string Picture) : Stamp(Cents);

public sealed record Code(string Text)
{
    public static bool TryParse(string? text, [NotNullWhen(true)] out Code? code)
    {
        code = text is { Length: < 5 } ? new Code(text) : null;
        return code is not null;
    }
}

public readonly record struct Grams(double Value)
{
    public static bool TryParse(string text, IFormatProvider? culture, out Grams grams)
    {
        var isNumber = double.TryParse(text, NumberStyles.Float, culture, out var value);
        grams = new Grams(value);
        return isNumber;
    }
}

public sealed record Search(string? A, [property: FromHeader(Name = "A")] string? Trace, int B = 1);

public readonly record struct Shipment(int Id, Parcel Parcel, CancellationToken Ct);

public sealed record Delivery(
    [property: FromBody(EmptyBodyBehavior = EmptyBodyBehavior.Allow)] Parcel Parcel
);

public sealed class Paging
{
    public required string A { get; init; }

    public int? B { get; set; }
}

public sealed class Letterhead
{
    [MaxLength(1000)]
    public string A { get; set; } = "blank";

    public int B { get; set; }

    public IFormFile? File { get; set; }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Parcel))]
[JsonSerializable(typeof(Code))]
[JsonSerializable(typeof(Stamp))]
[JsonSerializable(typeof(List<Parcel>))]
[JsonSerializable(typeof(Dictionary<string, int>))]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(int[]))]
internal sealed partial class EndpointJson : JsonSerializerContext;
