using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.Jobs;

/// <summary>Returns the owner of the jobs of a user without a request. Null if there is none.</summary>
internal sealed record JobOwners(Func<ClaimsPrincipal, string?> Of);

/// <summary>Passes on the user to which jobs belong.</summary>
internal sealed class JobOwnerSource(IServiceProvider services) : IBaggageSource
{
    public BaggageTag Tag => BaggageTag.Owner;

    public Baggage AddTo(Baggage baggage, ClaimsPrincipal? user, AmbientSender? sender)
    {
        var owner =
            user is null || user == sender?.User?.Invoke()
                ? sender?.Owner?.Invoke()
                : services.GetService<JobOwners>()?.Of(user);
        return owner is null ? baggage : baggage.With(Tag, owner);
    }
}
