using Microsoft.AspNetCore.Http;

namespace Waverless.AspNetCore.Functions;

/// <summary>Marks the result of a function whose run commits with any status.</summary>
internal sealed class CommittingResult(IResult result) : IResult, INestedHttpResult
{
    public IResult Result => result;

    public Task ExecuteAsync(HttpContext httpContext) => result.ExecuteAsync(httpContext);
}
