using System.Globalization;
using System.Security.Claims;
using Waverless.Events;
using Waverless.Flow;

namespace Waverless.Invocations;

/// <summary>Adds one value to the baggage of the work that host code starts.</summary>
internal interface IBaggageSource
{
    BaggageTag Tag { get; }

    /// <summary>Returns the baggage with the sender's value, or else with the inherited value.</summary>
    /// <param name="baggage">The inherited values.</param>
    /// <param name="user">The user that the sender has named, or null.</param>
    /// <param name="sender">The running function or request, or null.</param>
    Baggage AddTo(Baggage baggage, ClaimsPrincipal? user, AmbientSender? sender);
}

/// <summary>Passes on the id of the user.</summary>
internal sealed class CallerSource : IBaggageSource
{
    private const int CallerCharsMax = 1024;

    public BaggageTag Tag => BaggageTag.Caller;

    public static string? IdOf(ClaimsPrincipal user) =>
        user
            .Identities.Where(one => one.IsAuthenticated)
            .Select(one =>
                (one.FindFirst("sub") ?? one.FindFirst(ClaimTypes.NameIdentifier))?.Value
                ?? one.Name
            )
            .FirstOrDefault(id => id is { Length: > 0 })
            is var found
        && found?.Length > CallerCharsMax
            ? throw new InvalidOperationException(
                $"The id of the user has {found.Length} characters; expected at most {CallerCharsMax}. "
                    + "Give the user a shorter claim 'sub'."
            )
            : found;

    public Baggage AddTo(Baggage baggage, ClaimsPrincipal? user, AmbientSender? sender) =>
        (user ?? sender?.User?.Invoke()) is { } caller ? baggage.With(Tag, IdOf(caller)) : baggage;
}

/// <summary>Passes on the cultures, unless they are those of the thread that created this source.</summary>
internal sealed class CultureSource : IBaggageSource
{
    private readonly (string Formats, string Texts) _defaults = Current;

    public BaggageTag Tag => BaggageTag.Culture;

    private static (string Formats, string Texts) Current =>
        (CultureInfo.CurrentCulture.Name, CultureInfo.CurrentUICulture.Name);

    public Baggage AddTo(Baggage baggage, ClaimsPrincipal? user, AmbientSender? sender)
    {
        var names = Current;
        return names == _defaults ? baggage : baggage.With(Tag, $"{names.Formats} {names.Texts}");
    }
}
