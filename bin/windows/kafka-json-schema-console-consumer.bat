@echo off
call "%~dp0barnabas.bat" kafka-json-schema-console-consumer %*
exit /b %ERRORLEVEL%
