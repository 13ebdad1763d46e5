var builder = WebApplication.CreateBuilder(args);
#if (postgres)
builder.Services.AddWaverless(waverless => waverless.UsePostgres().AddGeneratedFunctions());
#else
// In production, set Waverless__DataFolder to a path outside the application's folder.
builder.Services.AddWaverless(waverless => waverless.AddGeneratedFunctions());
#endif
var app = builder.Build();
app.MapWaverless();
app.Run();
