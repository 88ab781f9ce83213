@echo off
call "%~dp0barnabas.bat" schema-registry-stop %*
exit /b %ERRORLEVEL%
