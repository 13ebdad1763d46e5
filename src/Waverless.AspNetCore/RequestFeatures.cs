using Microsoft.AspNetCore.Http;

namespace Waverless.AspNetCore;

internal static class RequestFeatures
{
    /// <summary>Like <c>Features.Get</c>, but without the lookup of a virtual generic method.</summary>
    public static T? FindFeature<T>(this HttpContext context)
        where T : class => (T?)context.Features[typeof(T)];
}
