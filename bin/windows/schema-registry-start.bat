@echo off
call "%~dp0barnabas.bat" schema-registry-start %*
exit /b %ERRORLEVEL%
